import type { ResponseOf } from '../../contract'
import { AppError, badRequest } from '../../core/errors'
import { clusterOption } from '../chosenCluster'
import { managedFieldsOption, withoutManagedFields } from '../managedFields'
import { chosenKey, keyArgument, namespaceOption } from '../objectKey'
import { queryCommand } from '../queryCommand'
import { visibleLines } from '../terminal/visibleText'
import { epochOption, parseRevisionOrTime } from '../timeOptions'

export const get = queryCommand(
  {
    name: 'get',
    summary: 'print the current or a past value of a key',
    about:
      'Kubernetes objects are printed as YAML. Secret values are never stored, so only their sizes and fingerprints are shown.',
    arguments: { key: keyArgument },
    options: {
      at: { value: 'REV|TIME', help: 'a revision (12345) or a time (1h, yesterday, 2026-01-31 14:00)' },
      ...epochOption,
      ...namespaceOption,
      ...clusterOption,
      ...managedFieldsOption,
      raw: { help: 'write the exact stored bytes to a file or pipe' },
      'unseal-field': {
        value: 'FIELD',
        help: 'print the original of one sealed field (needs an admin, and is logged)',
      },
    },
    examples: [
      { line: 'etcdscope get deploy/web -n shop --at 1h', description: 'print a Deployment as it was an hour ago' },
      {
        line: 'etcdscope get /registry/pods/shop/web-1 --raw > web-1.bin',
        description: 'save the bytes that etcd stored',
      },
    ],
  },
  async ({ key, at, epoch, namespace, cluster, raw, ...more }, { source, terminal, asJson, printJson }) => {
    if (raw && terminal.columns !== null) {
      const message = '--raw output can contain terminal control characters. Redirect it to a file or a pipe.'
      throw badRequest('--raw', message)
    }
    const { name, keyName } = await chosenKey(source, { cluster, key, namespace })
    const response = await source.request('value', {
      ...keyName,
      cluster: name,
      at: parseRevisionOrTime(at, 'at'),
      epoch,
      raw: raw ? 'true' : undefined,
      unseal: more['unseal-field'],
    })
    if (response.unsealed !== undefined && !asJson)
      return terminal.write(terminal.columns === null ? response.unsealed : `${visibleLines(response.unsealed)}\n`)
    if (response.sealedFields?.length && !asJson) terminal.note(sealedNote(response.sealedFields))
    if (raw && response.redacted === null && response.note !== null) terminal.note(response.note)
    if (raw) return terminal.write(bytesOf(response))
    if (asJson) return printJson(response)
    const text = visibleLines(await formatValue(response, more['show-managed-fields']))
    await terminal.write(text === '' || text.endsWith('\n') ? text : `${text}\n`)
    if (response.note !== null) terminal.note(response.note)
    if (response.truncated) terminal.note('Only the first 2 MiB are shown.')
  },
)

type Value = ResponseOf<'value'>

function bytesOf({ base64, redacted, truncated, note }: Value): Uint8Array {
  if (redacted !== null) throw new AppError('NOT_FOUND', note ?? 'The value is redacted.')
  if (truncated) throw new AppError('UNSUPPORTED', 'The value is larger than 2 MiB. Use etcdscope export instead.')
  return Buffer.from(base64 ?? '', 'base64')
}

async function formatValue(response: Value, withManagedFields: boolean): Promise<string> {
  if (response.redacted !== null)
    return (await import('../../history/values/redactedText')).redactedLines(response.redacted)
  const { printValue } = await import('../../kubernetes/decode/presentValue')
  const { encoding, object, text, base64, note } = response
  return printValue({
    encoding,
    note,
    object: withManagedFields ? object : withoutManagedFields(object),
    ...(text !== undefined && { text }),
    bytes: Buffer.from(base64 ?? '', 'base64'),
  }).text
}

const sealedNote = (fields: readonly string[]) =>
  fields[0] === '.'
    ? 'The value has a sealed credential. An admin can print it with --unseal-field ".".'
    : visibleLines(`Sealed: ${fields.join(', ')}. An admin can print one with --unseal-field FIELD.`)
