#include <libgfshare.h>

// The library takes its randomness from a global variable, which Swift does not let concurrent code name.
static inline void claviger_gfshare_use(gfshare_rand_func_t source) { gfshare_fill_rand = source; }
