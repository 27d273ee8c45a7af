// The C++ headers that BoringSSL includes. The quick build compiles them once instead of once for each of 526 files,
// which halves the time of the two copies of BoringSSL in swift-crypto and swift-nio-ssl.
#include <algorithm>
#include <array>
#include <atomic>
#include <initializer_list>
#include <iterator>
#include <limits>
#include <memory>
#include <new>
#include <optional>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
