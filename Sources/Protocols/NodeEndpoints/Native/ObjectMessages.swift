import Bytes
import ClientAPI
import KeyModel
import Telemetry

extension KeyModel.Key {
    /// Empty for a key that does not exist for KMIP clients.
    var objectMessages: [Claviger_V1_KmipObject] {
        ManagedObject.all(of: self).map { object in
            var message = Claviger_V1_KmipObject()
            message.id = object.id.uuid
            message.publicHalf = object.kind == .publicKey
            message.usageMask = object.usageMask.rawValue
            message.attributes = object.attributes.map { attribute in
                var row = Claviger_V1_KmipObject.Attribute()
                row.name = attribute.name
                row.value = attribute.text ?? "0x" + Hexadecimal.encode(attribute.value)
                return row
            }
            message.attributes += object.dates.all.map { kind, date in
                var row = Claviger_V1_KmipObject.Attribute()
                row.name = kind.rawValue
                row.value = Telemetry.Timestamp.text(seconds: date / 1000, milliseconds: date % 1000)
                return row
            }
            return message
        }
    }
}

extension KeyUsage.Caller {
    var releaseMessage: Claviger_V1_KeyRelease {
        var message = Claviger_V1_KeyRelease()
        message.principal = principal
        message.region = region
        message.lastReleased = lastReleased
        return message
    }
}
