/// The name under which gRPC is negotiated by ALPN. Both sides require it.
let grpcApplicationProtocol = "h2"
