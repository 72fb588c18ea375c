import { AppError, badRequest } from '../../core/errors'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { lostWritesLines } from '../lostWritesText'
import { resolvePlainKey } from '../objectKey'
import { sourceCommand } from '../queryCommand'
import { writeDownload } from '../terminal/writeDownload'
import { epochOption, parseRevisionOrTime } from '../timeOptions'

export const exportKeys = sourceCommand(
  {
    name: 'export',
    summary: 'export a namespace, application or prefix, for a rollback or as NDJSON',
    about:
      'Writes to standard output. The YAML is a rollback manifest, and its header lists the kubectl commands ' +
      'that apply it. etcdscope never writes to a cluster.',
    arguments: {
      prefix: {
        placeholder: 'PREFIX',
        help: 'key prefix to export (default: all keys)',
        optional: true,
        completes: 'key',
      },
    },
    options: {
      at: { value: 'REV|TIME', help: 'a revision (12345) or a time (1h, yesterday, 2026-01-31 14:00)' },
      key: { value: 'KEY', help: 'export exactly this key instead of a prefix' },
      namespace: {
        short: 'n',
        value: 'NAME',
        help: 'export a Kubernetes namespace and its objects instead of a prefix',
      },
      app: {
        value: 'NAME',
        help: 'export one application (identified by Helm, Argo CD, Flux or labels) and the objects its Pods use; requires --namespace',
      },
      owned: { help: 'include finished Jobs and Pods, and objects that their owner would re-create' },
      unseal: { help: 'include sealed credentials in clear text (needs an admin, and is logged)' },
      lost: { help: 'export the writes that the last restore or reset lost, or those of --epoch' },
      format: {
        value: 'FORMAT',
        choices: ['yaml', 'ndjson', 'txn', 'txn-script'],
        help: 'yaml (default) for kubectl, ndjson for one recorded key per line, txn for one transaction of etcdctl, or txn-script for several transactions',
      },
      ...epochOption,
      ...clusterOption,
    },
    examples: [
      {
        line: 'etcdscope export /registry/configmaps/shop/ --at yesterday > configmaps.yaml',
        description: "export yesterday's ConfigMaps for kubectl",
      },
      {
        line: 'etcdscope export -n shop --at 1h > shop.yaml',
        description: 'export a namespace as it was an hour ago, even if it has been deleted',
      },
      {
        line: 'etcdscope export /apisix/routes/ --at 1h --format txn > routes.txn',
        description: 'export a rollback of plain keys for etcdctl',
      },
      {
        line: 'etcdscope export --lost > lost.yaml',
        description: 'export what the last restore lost, in the format that suits the keys',
      },
    ],
  },
  async ({ prefix, key, at, epoch, format, namespace, app, owned, unseal, lost, cluster }, context) => {
    const { source, terminal, abort } = context
    const { name, contents } = await chosenCluster(source, cluster)
    const selection = { cluster: name, prefix, epoch }
    if (lost && [key, at, namespace, app].some((one) => one !== undefined))
      throw badRequest('--lost', '--lost cannot be combined with --at, --key, --namespace or --app.')
    const flags = { owned: owned ? 'true' : undefined, lost: lost ? 'true' : undefined }
    const named = key === undefined ? {} : await resolvePlainKey(source, name, key)
    const download = (chosen: typeof format) =>
      source.download('export', {
        ...selection,
        ...flags,
        ...named,
        unseal: unseal ? 'true' : undefined,
        namespace,
        app,
        format: chosen,
        at: parseRevisionOrTime(at, 'at'),
      })
    if (!lost) return writeDownload(download(format), terminal, abort.signal)

    // The summary reads every value, but the export refuses too many keys before it reads any.
    const known = format ?? (contents.kubernetes === false ? 'txn-script' : undefined)
    const transactions = known?.startsWith('txn') ? await unlessAbsent(download(known)) : null
    const summary = await source.request('lostWrites', selection)
    for (const line of lostWritesLines(summary)) terminal.note(line)
    if (summary.restore === null) return
    const formats = [...summary.formats, ...((unseal && summary.sealedFormats) || [])]
    const chosen = known ?? formats[0]
    const other = formats.find((one) => (one === 'yaml') !== (chosen === 'yaml'))
    if (other !== undefined) terminal.note(`Some keys are not in this file. Export them with --format ${other}.`)
    await writeDownload(transactions ?? download(chosen), terminal, abort.signal)
  },
)

/** Reads a whole export. Returns null if no restore is recorded, which the summary explains. */
async function unlessAbsent(download: AsyncIterable<string | Uint8Array>) {
  const chunks: (string | Uint8Array)[] = []
  try {
    for await (const chunk of download) chunks.push(chunk)
    return chunks
  } catch (error) {
    if (error instanceof AppError && error.code === 'NOT_FOUND') return null
    throw error
  }
}
