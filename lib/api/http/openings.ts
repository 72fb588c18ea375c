import {
  type ApiEndpoint,
  caveatsHeader,
  decodedCaveats,
  type EndpointName,
  endpoints,
  type InputOf,
} from '../../contract'
import { caveat } from '../../history/common/caveats'
import { csvStart, requestsCsvStart } from '../../query/evidence/csvColumns'
import { zipStart } from '../../query/evidence/zipArchive'
import { fileHeaders } from './downloadResponse'
import { encodedCaveats } from './encodedCaveats'
import type { Opening } from './keptAlive'

/** What each slow endpoint can send before its answer is ready. */

const json: Opening = {
  headers: { 'content-type': 'application/json', 'cache-control': 'no-store' },
  start: { filler: ' ' },
}

type FileType = readonly [extension: string, type: string, Opening['start']]

/** etcdctl gives a meaning to an empty line, and YAML and Markdown to an indentation. */
const files: Readonly<Record<InputOf<'export' | 'exportChanges' | 'report'>['format'], FileType>> = {
  csv: ['csv', 'text/csv', { known: csvStart }],
  ndjson: ['ndjson', 'application/x-ndjson', { filler: ' ' }],
  yaml: ['yaml', 'application/yaml', { filler: '\n' }],
  txn: ['txn', 'text/plain', { filler: ' ' }],
  'txn-script': ['sh', 'text/plain', { filler: '\n' }],
  html: ['html', 'text/html', { filler: '\n' }],
  markdown: ['md', 'text/markdown', { filler: '\n' }],
}

/** These downloads have one type of file, whatever their parameters. */
const fixedFiles: Partial<Record<EndpointName, FileType>> = {
  coverSheet: ['zip', 'application/zip', { known: zipStart }],
  exportRequests: ['csv', 'text/csv', { known: requestsCsvStart }],
}

const unknownCaveats = [caveat('limit', 'The download began before its caveats were known. See the notes in the file.')]

const isFormat = (format: unknown): format is keyof typeof files => Object.hasOwn(files, String(format))

/** Returns null for an endpoint that has a deadline, and for a write, whose status must say whether it was done. */
export function openingOf(name: EndpointName, input: object): Opening | null {
  const { slotPool, response }: Pick<ApiEndpoint, 'slotPool'> & { response: unknown } = endpoints[name]
  if (slotPool !== 'costly' || name === 'connect') return null
  if (response !== null) return json
  const format = 'format' in input && isFormat(input.format) ? input.format : 'markdown'
  const [extension, type, start] = fixedFiles[name] ?? files[format]
  const stem = `${'cluster' in input && typeof input.cluster === 'string' ? input.cluster : 'etcdscope'}-download`
  const warning = 'unseal' in input && input.unseal === 'true' ? '-may-have-credentials' : ''
  const headers = fileHeaders(`${stem}${warning}.${extension}`, extension === 'zip' ? type : `${type}; charset=utf-8`)
  const opening = { headers: { ...headers, [caveatsHeader]: encodedCaveats(unknownCaveats) }, start }
  // The other downloads always have their caveats in the file.
  if (name !== 'export') return opening
  const end = async (own: Headers) =>
    (await import('../../query/restore/exportLines')).caveatLines(decodedCaveats(own), format)
  return { ...opening, end }
}
