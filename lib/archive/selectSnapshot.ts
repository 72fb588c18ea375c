import { constants, unzipSync } from 'node:zlib'
import { AppError } from '../core/errors'
import { formatOf, type SnapshotFormat } from './snapshotFormats'

/** A file in an archive or a directory. */
export interface Candidate {
  readonly name: string
  /** The first bytes, which identify the format. */
  readonly head: Buffer
  /** Why the file cannot be read, if its first bytes do not say so. */
  readonly refusal?: string | undefined
}

/** A member's own database, or a snapshot that it has received from its leader. */
export const isMemberFile = (name: string) => /(^|\/)snap\/(db|[0-9a-f]+\.snap\.db)$/.test(name)

/**
 * Returns the files that are most likely the backup, and rejects if there is none. A saved snapshot comes before a
 * member's database, even if it is damaged, because a restore uses the snapshot. Kubespray, for example, keeps both.
 */
export function likelySnapshots<File extends Candidate>(files: readonly File[]): [File, ...File[]] {
  const known = files.map((file) => ({ file, outer: formatOf(file.head), inner: contentFormatOf(file.head) }))
  const ranks: readonly ((one: (typeof known)[number]) => boolean)[] = [
    ({ file, inner }) => !isMemberFile(file.name) && (inner?.kind === 'database' || isNamedAsSnapshot(file, inner)),
    ({ file, outer }) => outer?.kind === 'database' && file.name.endsWith('snap/db'),
    ({ inner }) => inner?.kind === 'compressed',
    ({ inner }) => inner?.kind === 'archive',
  ]
  const [first, ...others] = ranks.map((test) => known.filter(test)).find((some) => some.length > 0) ?? []
  if (first !== undefined) return [first.file, ...others.map(({ file }) => file)]
  const [refusal] = known.flatMap(({ file, inner }) => {
    const why = file.refusal ?? (inner?.kind === 'refused' ? inner.why : undefined)
    return why === undefined ? [] : `contains ${file.name}, which ${why}`
  })
  throw new AppError('UNSUPPORTED', refusal ?? 'contains no etcd snapshot')
}

/** A failed job leaves a file that has the right name, and is empty or has an error message. It must not be passed over. */
const isNamedAsSnapshot = ({ name, head, refusal }: Candidate, content: SnapshotFormat | null) =>
  /(^|\/)[^./][^/]*\.db(\.(gz|zip|zst|xz|bz2|lz4|gpg|age|enc))?$/.test(name) &&
  refusal === undefined &&
  !(content?.kind === 'refused' && head.includes('SQLite format'))

/** Looks into gzip and zlib, which tells a snapshot from the other compressed files of a backup. */
function contentFormatOf(head: Buffer): SnapshotFormat | null {
  const format = formatOf(head)
  if (format?.kind !== 'compressed' || format.program !== 'gzip') return format
  try {
    const content = unzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH })
    // A tar header is recognized only by its 262nd byte.
    return formatOf(content) ?? (content.length < 262 ? format : null)
  } catch {
    return format
  }
}
