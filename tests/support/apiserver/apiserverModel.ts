/** A Kubernetes resource that the fake API server serves. */
export interface ServedKind {
  readonly path: string
  readonly kind: string
  readonly namespaced: boolean
  /** Set if the kind is stored in a separate etcd, whose revisions are unrelated to those of other kinds. */
  readonly ownRevision?: bigint
}

export type ChangeType = 'ADDED' | 'MODIFIED' | 'DELETED'

export interface ServedChange {
  readonly revision: bigint
  readonly path: string
  readonly type: ChangeType
  /** `namespace/name` or `name`. */
  readonly tail: string
  /** The object as JSON, including its resourceVersion. */
  readonly text: string
}

interface Meta {
  metadata: { name: string; namespace?: string; resourceVersion: string }
}

/** The data of the fake API server: every version of every object, ordered by revision. */
export class ApiserverModel {
  readonly kinds = new Map<string, ServedKind>()
  readonly changes: ServedChange[] = []
  head = 1n

  serve(kind: ServedKind): void {
    this.kinds.set(kind.path, kind)
  }

  /** Adds a change at the given revision, or by default at the next one. The object must have a name. */
  write(path: string, type: ChangeType, object: object, revision = this.head + 1n): ServedChange {
    const own = JSON.parse(JSON.stringify(object)) as Meta
    own.metadata.resourceVersion = String(revision)
    return this.keep(path, type, JSON.stringify(own), revision)
  }

  /** Adds the events of a captured watch stream, and skips its bookmarks. */
  load(path: string, lines: readonly string[]): void {
    for (const line of lines) {
      const { type, object } = JSON.parse(line) as { type: ChangeType | 'BOOKMARK'; object: Meta }
      if (type === 'BOOKMARK') continue
      const text = line.slice(line.indexOf('"object":') + '"object":'.length, line.lastIndexOf('}'))
      this.keep(path, type, text, BigInt(object.metadata.resourceVersion))
    }
    this.changes.sort((a, b) => (a.revision < b.revision ? -1 : a.revision > b.revision ? 1 : 0))
  }

  private keep(path: string, type: ChangeType, text: string, revision: bigint): ServedChange {
    const { metadata } = JSON.parse(text) as Meta
    const tail = metadata.namespace === undefined ? metadata.name : `${metadata.namespace}/${metadata.name}`
    const change = { revision, path, type, tail, text }
    this.changes.push(change)
    if (revision > this.head) this.head = revision
    return change
  }

  /** Returns the objects of a path at `revision`, ordered by key. */
  stateAt(path: string, revision: bigint): readonly ServedChange[] {
    const state = new Map<string, ServedChange>()
    for (const change of this.changes) {
      if (change.revision > revision) break
      if (change.path !== path) continue
      if (change.type === 'DELETED') state.delete(change.tail)
      else state.set(change.tail, change)
    }
    return [...state.values()].sort((a, b) => Buffer.compare(Buffer.from(a.tail), Buffer.from(b.tail)))
  }

  /** Returns the changes of a path after `revision`, up to and including `through`. */
  between(path: string, revision: bigint, through: bigint): readonly ServedChange[] {
    return this.changes.filter((c) => c.path === path && c.revision > revision && c.revision <= through)
  }
}

export const lineOf = ({ type, text }: ServedChange) => `{"type":"${type}","object":${text}}\n`

export function bookmarkOf(kind: string, revision: bigint): string {
  const object = { kind, apiVersion: 'v1', metadata: { resourceVersion: String(revision) } }
  return `${JSON.stringify({ type: 'BOOKMARK', object })}\n`
}

export function expiredLine(): string {
  const object = { kind: 'Status', apiVersion: 'v1', status: 'Failure', reason: 'Expired', code: 410 }
  return `${JSON.stringify({ type: 'ERROR', object })}\n`
}
