/** Describes and redacts any key, and understands applications through their profiles. Pure. */
export { createDescriber, type Describer } from './describer'
export { createRedactor } from './redactor'
