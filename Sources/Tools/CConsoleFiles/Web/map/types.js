/** The answer of the route `map`. MapPicture.swift explains the fields. Times and ages are milliseconds. */

/**
 * @typedef {"good" | "sealed" | "draining" | "isolated" | "fenced" | "degraded" | "unreachable" | "unknown"} Health
 * @typedef {{name: string, health: Health, age?: number, problem?: string}} MapNode
 * @typedef {{name: string, cloud: string, jurisdictions: string[], nodes: MapNode[]}} Region
 */

/**
 * @typedef {object} Replica
 * @property {string} node
 * @property {"leader" | "voter" | "non-voter" | "learner" | "holder"} role
 * @property {boolean} isCurrent
 * @property {number} [age]
 * @property {number} [lag]
 * @property {number} [freshness]
 * @property {string} [problem]
 */

/**
 * @typedef {object} Cell
 * @property {boolean} isAllowed
 * @property {Replica[]} replicas
 * @property {number} [emptyAge]
 * @property {string[]} violators
 * @property {"nothing" | "fewerVoters" | "election" | "goesAlone" | "noQuorum" | "unknown"} loss
 * @property {number} remaining
 */

/**
 * @typedef {object} Row
 * @property {string} name
 * @property {boolean} isDirectory
 * @property {string[]} jurisdictions
 * @property {boolean} isOpen
 * @property {string} [goal]
 * @property {"healthy" | "degraded" | "noLeader" | "noQuorum" | "unknown"} state
 * @property {string} [leader]
 * @property {number} voters
 * @property {number} working
 * @property {{anyNode: boolean, fatalRegions: string[], fatalClouds: string[]}} [survives]
 * @property {string} [mode]
 * @property {string} [advice]
 * @property {Cell[]} cells
 */

/**
 * @typedef {object} Picture
 * @property {number} time
 * @property {string} [problem]
 * @property {string} [describedBy]
 * @property {number} [describedAge]
 * @property {boolean} isLimited
 * @property {Region[]} regions
 * @property {Row[]} rows
 */

/**
 * @typedef {{tone: "good" | "warning" | "bad" | "unknown", label: string, text: string}} Condition
 * @typedef {object} MapEvent
 * @property {number} number
 * @property {number} time
 * @property {"node" | "placement" | "directory"} kind
 * @property {string} subject
 * @property {Condition} [before]
 * @property {Condition} after
 */

/**
 * @typedef {object} Probe
 * @property {string} placement
 * @property {"writes" | "crypto"} kind
 * @property {string} clients
 * @property {number} calls
 * @property {number} failed
 * @property {number} longestGap in seconds
 * @property {number} bound in seconds
 * @property {boolean} isMet
 */

/**
 * @typedef {object} Drill
 * @property {string} region
 * @property {boolean} isHard
 * @property {number} began
 * @property {number} expectedLength
 * @property {"running" | "stopping" | "passed" | "failed" | "stopped"} phase
 * @property {string[]} steps
 * @property {Probe[]} probes
 * @property {{placement: string, acknowledged: number, lost: number, isVerified: boolean}[]} written
 * @property {string[]} problems
 */

/** @typedef {{revision: number, map: Picture, events: MapEvent[], eventsSince?: number, drill?: Drill}} Update */

export {};
