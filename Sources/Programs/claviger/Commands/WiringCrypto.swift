import ArgumentParser

enum CryptoCommands { static let all: [any ParsableCommand.Type] = [EncryptCommand.self, DecryptCommand.self] }
