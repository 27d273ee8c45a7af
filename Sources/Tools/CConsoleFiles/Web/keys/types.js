/** What the routes about keys return. Times are in RFC 3339. */

/** @typedef {string | null} Time */
/**
 * @typedef {object} Version
 * @property {number} version
 * @property {string} state
 * @property {Time} created
 * @property {Time} activated
 * @property {Time} deactivated
 * @property {Time} compromised
 * @property {Time} destroyAfter
 * @property {Time} destroyed
 * @property {Time} expires
 * @property {number} [madeAs]
 */
/**
 * @typedef {object} Cluster
 * @property {string} cluster
 * @property {"live" | "snapshot"} source
 * @property {Time} inspected
 * @property {number[]} foundVersions
 * @property {number | null} neededFrom
 * @property {{resource: string | null, version: number, objects: number}[]} counts
 * @property {string[]} warnings
 */
/**
 * @typedef {object} Listed
 * @property {string} name
 * @property {string} state
 * @property {string} algorithm
 * @property {string} purpose
 * @property {number} primaryVersion
 * @property {Time} [created]
 * @property {Record<string, string>} tags
 * @property {string} [copyFrom]
 */
/**
 * @typedef {object} Certificate
 * @property {number} version
 * @property {string} subject
 * @property {string} issuer
 * @property {string} notAfter
 * @property {string} sha256
 */
/**
 * @typedef {object} Details
 * @property {string} id
 * @property {boolean} enabled
 * @property {number} generation
 * @property {boolean} exportable
 * @property {boolean} imported
 * @property {boolean} releasable
 * @property {number} floor
 * @property {{ageSeconds: number, uses: number, bytes: number} | null} rotation
 * @property {{ageSeconds: number, uses: number, bytes: number}} [inheritedRotation]
 * @property {Version[]} versions
 * @property {string} [arn]
 * @property {string} [description]
 * @property {Cluster[]} [clusters]
 * @property {string} [objectId]
 * @property {string} [objectLabel]
 * @property {Certificate[]} [certificates]
 * @property {string} [kmipId]
 * @property {KmipObject[]} [kmipObjects]
 * @property {Release[]} [releases]
 * @property {{partner: string, source: string, actions: string[], leaseEnds: Time}} [origin]
 * @property {boolean} [awaitsPartners]
 * @property {Remainder[]} [mayStillServe]
 */
/** @typedef {Listed & Details} Key */
/**
 * @typedef {object} KmipObject
 * @property {string} id
 * @property {boolean} publicHalf
 * @property {number} usageMask
 * @property {{name: string, value: string}[]} attributes
 */
/** @typedef {{principal: string, region: string, lastReleased: Time}} Release */
/**
 * @typedef {object} Usage
 * @property {{version: number, principal: string, region: string, lastUsed: string}[]} callers
 * @property {{version: number, uses: number, bytes: number}[]} totals
 * @property {string[]} silentHolders
 * @property {Cluster[]} clusters
 */
/**
 * @typedef {object} Grant
 * @property {string} id
 * @property {string} principal
 * @property {string[]} actions
 * @property {Record<string, string>} context
 * @property {boolean} exactContext
 * @property {string} issuer
 * @property {boolean} delegated
 * @property {Time} until
 * @property {string} [status]
 * @property {string} [cause]
 */
/** @typedef {{confirmed: Time, attestedBy: string | null}} Wipe */
/**
 * @typedef {object} Remainder
 * @property {string} kind
 * @property {string} text
 */

/**
 * @typedef {object} PartnerWipe
 * @property {string} partner
 * @property {string} trustDomain
 * @property {Time} delivered
 * @property {boolean} assumed
 * @property {Time} leaseEnds
 * @property {Time} unusableSince
 * @property {boolean} unusableByLease
 * @property {Time} goneFromStoresSince
 * @property {Time} goneFromBackupsFrom
 * @property {string | null} attestedBy
 */
/**
 * @typedef {object} Receipt
 * @property {number} version
 * @property {Time} unusableSince
 * @property {Time} destroyAfter
 * @property {Time} destroyed
 * @property {Time} goneFromStoresSince
 * @property {Time} goneFromBackupsFrom
 * @property {boolean} cached
 * @property {Time} cachesMayServeUntil
 * @property {number} [madeAs]
 * @property {number[]} [otherVersions]
 * @property {Time} destroyedBeforeRestore
 * @property {Time} broughtBack
 * @property {(Wipe & {node: string, incarnation: number, region: string})[]} holders
 * @property {(Wipe & {custodian: string})[]} custodians
 * @property {boolean | null} imported
 * @property {Time} importedAt
 * @property {number} exportCount
 * @property {string} exportSummary
 * @property {{exportedAt: Time, requester: string, recipient: string}[]} recordedExports
 * @property {boolean} releasable
 * @property {Release[]} recordedReleases
 * @property {string} published
 * @property {string} publicationSummary
 * @property {PartnerWipe[]} partners
 * @property {Time} unusableHereSince
 * @property {Time} goneFromOwnStoresSince
 * @property {Time} goneFromOwnBackupsFrom
 * @property {string | null} copyFrom
 * @property {string | null} copyOf
 */

export {};
