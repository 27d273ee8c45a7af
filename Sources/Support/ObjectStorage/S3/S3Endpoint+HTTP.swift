import HTTPClient

extension S3Endpoint: HTTPEndpoint {}
