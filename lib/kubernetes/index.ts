/** Kubernetes' storage format to objects, redaction, and the description of a change. Pure: no network, no clock. */

export { presentValue, printValue } from './decode/presentValue'
export { scopeFilter } from './decode/scopeFilter'
export { recordedResource, storagePrefix } from './decode/storagePrefix'
export type { Described } from './describe/described'
