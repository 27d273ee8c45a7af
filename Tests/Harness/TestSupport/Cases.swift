/// The cases of a property test: all of them in `make verify`, and fewer in the quick build, which runs slowly.
package func cases<Cases>(_ all: Cases, quick: Cases) -> Cases { BuildFolder.isOptimized ? all : quick }
