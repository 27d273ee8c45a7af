import ArgumentParser

enum AccessCommands { static let all: [any ParsableCommand.Type] = [] }
