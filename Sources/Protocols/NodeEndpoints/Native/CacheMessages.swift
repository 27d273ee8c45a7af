import ClientAPI
import KeyModel
import KeyOperations

extension CachePolicy {
    var bounds: Claviger_V1_CacheBounds {
        var message = Claviger_V1_CacheBounds()
        message.maxAgeMs = maxAge
        message.maxMessages = maxMessages
        return message
    }
}

extension CacheStatus {
    var message: Claviger_V1_CachePolicy {
        var message = Claviger_V1_CachePolicy()
        message.maxAgeMs = policy.maxAge
        message.maxMessages = policy.maxMessages
        message.inherited = isInherited
        message.longestAgeMs = longestAge
        message.copyFrom = partner ?? ""
        message.tenantUnknown = isTenantUnknown
        return message
    }
}

extension CacheOutlook {
    var message: Claviger_V1_KeyCaching {
        var message = Claviger_V1_KeyCaching()
        message.maxAgeMs = policy.maxAge
        message.maxMessages = policy.maxMessages
        message.serveUntil = serveUntil
        for entry in sealing {
            var row = Claviger_V1_KeyCaching.Sealing()
            row.version = entry.version.rawValue
            row.until = entry.until
            message.sealing.append(row)
        }
        return message
    }
}
