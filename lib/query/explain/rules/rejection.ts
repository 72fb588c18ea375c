import type { Version } from '../version'

/** The API server's refusal to create the Pods of a workload. */
export interface PodRejection {
  /** The object that has the template. */
  readonly workload: Version
  readonly message: string
  /** The first rejection. */
  readonly onset: Pick<Version, 'revision' | 'atMs'>
  /** The creation of the last Pod that was admitted. Null if none ever was. */
  readonly admitted: bigint | null
}
