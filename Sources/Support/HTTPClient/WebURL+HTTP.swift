package import Addressing

extension WebURL: HTTPEndpoint {}
