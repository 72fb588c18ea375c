/** Decodes, redacts and describes Kubernetes objects. The module uses neither the network nor the clock. */

export { presentValue, printValue } from './decode/presentValue'
export { scopeFilter } from './decode/scopeFilter'
export { groupPrefix, recordedResource, resourcesOfGroup, storagePrefix } from './decode/storagePrefix'
export type { Described } from './describe/described'
