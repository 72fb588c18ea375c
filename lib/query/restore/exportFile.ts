import { credentialsNotice, fileNameOf } from '../../format/credentialFiles'
import type { Scope } from '../../history/common/scope'
import { comment } from './exportLines'
import type { Export } from './exportSource'
import { type FilePart, partsHaveCredentials } from './openedCredentials'
import { hasCredentials, type RollbackPlan } from './plainRollback'

/** Names and labels the file of an export by whether it has credentials. */

const mediaTypes = { yaml: 'application/yaml; charset=utf-8', ndjson: 'application/x-ndjson; charset=utf-8' }

/** A line of NDJSON says by itself that it has credentials. YAML says it at its top. */
export async function streamedExport(
  scope: Scope,
  stem: string,
  format: keyof typeof mediaTypes,
  parts: () => AsyncIterable<FilePart>,
): Promise<Export> {
  const isOpened = await partsHaveCredentials(scope, parts)
  async function* pieces() {
    if (format === 'yaml' && isOpened) yield comment(credentialsNotice)
    for await (const { text } of parts()) yield text
  }
  return { fileName: fileNameOf(stem, format, isOpened), mediaType: mediaTypes[format], pieces: pieces() }
}

export function transactionExport(stem: string, format: string, plan: RollbackPlan, text: string): Export {
  return {
    fileName: fileNameOf(stem, format === 'txn' ? 'txn' : 'sh', hasCredentials(plan)),
    mediaType: 'text/plain; charset=utf-8',
    pieces: (async function* () {
      yield text
    })(),
  }
}
