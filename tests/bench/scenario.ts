import type { Version } from './versions'

export interface Bench {
  /** The checkout is the last. In a comparison, the commit comes before it. */
  readonly versions: readonly Version[]
  /** A temporary folder, which is removed afterwards. */
  readonly folder: string
  /** Registers a cleanup. They run in reverse order when the scenario has ended. */
  defer(cleanup: () => unknown): void
}

export interface Figure {
  readonly name: string
  readonly unit: string
  /** The values of all rounds, with one list for each version. */
  readonly rounds: readonly (readonly number[])[]
  readonly peer?: { readonly name: string; readonly rounds: readonly number[] }
}

/** A figure is printed at once, so a scenario yields it only after checking that the measured programs did their work. */
export type Figures = AsyncGenerator<Figure>

export type Scenario = (bench: Bench) => Figures
