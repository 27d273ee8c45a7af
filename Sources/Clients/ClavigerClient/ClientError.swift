// Every call of this module throws it, so whoever imports the module has it.
@_exported public import struct ClientAPI.ClientError
