import { badRequest } from '../../core/errors'
import { readDuration } from '../../core/parse/quantity'
import { clusterOption } from '../chosenCluster'
import { command } from '../command'
import { formatOptions, sourceOptions } from '../queryCommand'
import { runWithCleanup } from '../runInterruptible'

export const checkBackup = command(
  {
    name: 'check-backup',
    summary: 'check an etcd backup, and show what restoring it would undo',
    about:
      "Checks the file without etcd. With a recorded cluster, it also compares every key with the history. With an editor's " +
      'token, it reports the verdict to the server. The file and its values stay on this machine.',
    arguments: {
      file: {
        placeholder: 'FILE',
        help: 'a snapshot, an archive or a directory that has one, or the data directory of a stopped member',
        completes: 'file',
      },
    },
    options: {
      cluster: {
        ...clusterOption.cluster,
        help: 'recorded cluster to compare with (without a server, needed even if there is only one)',
      },
      'max-age': { value: 'DURATION', help: 'fail if the data is older than this, such as 26h' },
      'accept-fewer-keys': { help: 'accept a backup that has far fewer keys than the last good one' },
      'no-report': { help: 'do not report the verdict to the server' },
      ...formatOptions,
      ...sourceOptions,
    },
    examples: [
      { line: 'etcdscope check-backup monday.db', description: 'check only the file' },
      { line: 'etcdscope check-backup monday.db --cluster prod', description: 'also compare it with the history' },
    ],
    exitCodes: {
      0: 'the backup is good',
      1: 'the backup is bad or could not be checked, or the server refused the report',
    },
  },
  ({ file, json, output, 'no-report': noReport, ...flags }, context) =>
    runWithCleanup(context.abort, async () => {
      const { runCheck } = await import('../backupCheck/runCheck')
      const asJson = json || output === 'json'
      const limits = { maxAgeMs: maxAgeMsOf(flags['max-age']), acceptsFewerKeys: flags['accept-fewer-keys'] }
      return runCheck(file, { ...flags, ...limits, asJson, isReported: !noReport }, context).catch((error: unknown) => {
        // An aborted command would otherwise exit with 0, which means a good backup.
        if (context.abort.signal.aborted) return 1
        throw error
      })
    }),
)

function maxAgeMsOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  const read = readDuration(text)
  if ('fault' in read) throw badRequest('--max-age', `--max-age ${read.fault}.`)
  return read.value
}
