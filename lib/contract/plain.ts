/**
 * The parts of the contract that the browser needs at run time: URLs, permissions and enum values. Schemas are exported
 * only as types, which keeps zod out of the browser bundle.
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
