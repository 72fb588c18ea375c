/**
 * What the pages need of the contract at run time: addresses, rights and closed sets of words. The schemas stay on the
 * server; of them the pages take only the types.
 */

export * from './channelKinds'
export * from './gaps'
export type * from './index'
export * from './pages'
export * from './presets'
export * from './quorum'
export * from './rights'
export * from './routes'
export * from './words'
