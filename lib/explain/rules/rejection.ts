import type { ObjectVersion } from '../version'

/** The API server's refusal to create the Pods of a workload. */
export interface PodRejection {
  /** The object that has the template. */
  readonly workload: ObjectVersion
  readonly message: string
  /** The first rejection. */
  readonly onset: Pick<ObjectVersion, 'revision' | 'atMs'>
  /** The revision at which the last admitted Pod was created. Null if no Pod was ever admitted. */
  readonly admitted: bigint | null
}
