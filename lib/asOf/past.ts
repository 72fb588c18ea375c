import type { InputOf, ResponseOf, ServedResource } from '../contract'

/** A cluster at one point in its history. This is all that the API can read, so it cannot reach a real cluster. */
export interface Past extends Omit<ResponseOf<'apiResources'>, 'caveats'> {
  readonly cluster: string
  objects(query: ObjectsQuery): Promise<ResponseOf<'objects'>>
}

export type ObjectsQuery = Omit<InputOf<'objects'>, 'cluster' | 'at' | 'epoch' | 'revision'>

export const timeText = ({ at }: Past) => at.replace(/\.\d+/, '')

export const contextName = (past: Past) => `${past.cluster}-as-of-${timeText(past)}`

export const apiVersionOf = ({ group, version }: ServedResource) => (group === '' ? version : `${group}/${version}`)

/** A failure as the Kubernetes API reports it. */
export class Refusal extends Error {
  constructor(
    readonly code: 400 | 401 | 403 | 404 | 405 | 410 | 500 | 503,
    message: string,
    readonly details?: object,
  ) {
    super(message)
  }
}
