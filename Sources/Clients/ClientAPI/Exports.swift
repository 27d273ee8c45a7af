// Every call of the client takes and returns these messages. They are a module of their own, so that an edit of the
// client does not compile them again.
@_exported import ClientMessages
