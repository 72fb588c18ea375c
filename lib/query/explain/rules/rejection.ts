import type { ObjectVersion } from '../version'

/** The API server's refusal to create the Pods of a workload. */
export interface PodRejection {
  /** The object that has the template. */
  readonly workload: ObjectVersion
  readonly message: string
  /** The first rejection. */
  readonly onset: Pick<ObjectVersion, 'revision' | 'atMs'>
  /** The creation of the last Pod that was admitted. Null if none ever was. */
  readonly admitted: bigint | null
}
