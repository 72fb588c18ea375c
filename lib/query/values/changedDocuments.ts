import type { DiffResponse } from '../../contract'
import { structuralDiff } from '../../history/values/structuralDiff'
import { createDocumentReader } from '../../kubernetes/decode/exactDocument'
import { documentChange } from '../../kubernetes/describe/documentChange'

/** Compares the changed texts that are JSON or YAML on both sides by their structure. */
export function changedDocuments(changes: DiffResponse['changes']): NonNullable<DiffResponse['documents']> {
  const read = createDocumentReader()
  return changes.flatMap(({ path, before, after }) => {
    if (typeof before !== 'string' || typeof after !== 'string' || path.includes('/last-applied-configuration'))
      return []
    const compared = documentChange(before, after, read)
    if (compared === null) return []
    return { path, changes: structuralDiff(...compared.versions), hasOtherComments: compared.hasOtherComments }
  })
}
