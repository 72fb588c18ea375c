/** Authentication and authorization. The composition root creates the sign-in services once, through `access.ts`. */
export type { Access } from './access'
export { actorOf, type Caller, canAccessCluster, isLimited } from './caller'
export { checkPermissions } from './checkPermissions'
export { isSilenceShown, limitedOperator } from './limitedOperator'
export { limitedReader } from './limitedReader'
