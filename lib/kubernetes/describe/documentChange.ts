/** Compares a JSON or YAML document that is stored as text, such as a ConfigMap entry, by its structure. */
import { isEqualJson } from '../../core/json/isEqualJson'
import { changedLines } from '../../core/text/changedLines'
import { commentsOf, createDocumentReader, type DocumentReader } from '../decode/exactDocument'
import { type Difference, type DocumentChange, differences } from './differences'

const maxDifferences = 20
/** The YAML that is parsed for the summary of one write, in both versions together. */
export const maxSummarizedYaml = 32 * 1024

/** Returns null unless both texts are documents that differ. */
export function documentChange(before: string, after: string, read: DocumentReader): DocumentChange | null {
  const versions = before === after ? null : read(before, after)
  if (versions === null) return null
  const found = differences(versions[0], versions[1], [], maxDifferences)
  // Two notations of a quantity are no difference for a summary, but they are more than layout.
  if (found.length === 0 && !isEqualJson(...versions)) return null
  // An edit shifts the comments after it, so their places count only if nothing else differs.
  const comments = (text: string) => commentsOf(text).map((one) => (found.length === 0 ? one : one.text))
  const hasOtherComments = !isEqualJson(comments(before), comments(after))
  return { versions, found, isPartial: found.length >= maxDifferences, hasOtherComments }
}

/** Creates the comparison for the summary of one write. It does not parse what its lines already explain. */
export function createDocumentComparer(): (before: string, after: string) => DocumentChange | null {
  let read: DocumentReader | undefined
  return (before, after) => {
    if (isEditedInPlace(before, after) && isExplainedByLines(before, after)) return null
    read ??= createDocumentReader(maxSummarizedYaml)
    return documentChange(before, after, read)
  }
}

/**
 * Lines cannot say which element of a list changed. That matters for a move, and for several new values of one name.
 * Counters and times are exempt, because programs rewrite lists of them all day.
 */
function isExplainedByLines(before: string, after: string): boolean {
  const { added, hasMoved } = changedLines(before, after)
  const paths = added.filter(({ value }) => !counterOrTime.test(value ?? '')).map(({ path }) => path)
  return new Set(paths).size === paths.length && !hasMoved()
}

const counterOrTime = /^["']?-?\d+(\.\d+)?[a-z%]{0,2}["']?$|^["']?\d{4}-\d\d-\d\d/i
const setting = /^(\s*(?:- )?[A-Za-z_][\w./-]*(?:: | *=)) *["']?([^\s"'[{|>&*!#][^"'#]*?)["']?\r?$/
const maxInPlaceLength = 65_536
const maxSettingLength = 500

/** Whether only the values of some `name: value` lines differ. Most writes of programs are of this kind. */
export function isEditedInPlace(before: string, after: string): boolean {
  if (Math.max(before.length, after.length) > maxInPlaceLength || !after.includes('\n')) return false
  const old = before.split('\n')
  const fresh = after.split('\n')
  const partsOf = (line = '') => (line.length > maxSettingLength ? null : setting.exec(line))
  return (
    old.length === fresh.length &&
    old.every((line, at) => {
      if (line === fresh[at]) return true
      const was = partsOf(line)
      const is = partsOf(fresh[at])
      return was !== null && is !== null && was[1] === is[1] && was[2]?.trim() !== is[2]?.trim()
    })
  )
}

/** Gives each changed ConfigMap entry and annotation a `document`. It is parsed once, and only if it is asked for. */
export function withDocuments(list: readonly Difference[], compare: ReturnType<typeof createDocumentComparer>) {
  return list.map((difference): Difference => {
    const { path, before, after } = difference
    if (typeof before !== 'string' || typeof after !== 'string' || !mayHoldDocument(path)) return difference
    let compared: DocumentChange | null | undefined
    const document = () => {
      if (compared === undefined) compared = compare(before, after)
      return compared
    }
    return { ...difference, document }
  })
}

/** kubectl's annotation only repeats the object. */
const mayHoldDocument = (path: readonly string[]) =>
  (path.length === 2 && path[0] === 'data') ||
  (path.at(-2) === 'annotations' && !path.at(-1)?.endsWith('/last-applied-configuration'))
