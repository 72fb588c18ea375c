/** Describes and redacts any key, using profiles to interpret known applications. The module performs no I/O. */
export { createDescriber, type Describer } from './describer'
export { createRedactor, hasProfileSecret } from './redactor'
