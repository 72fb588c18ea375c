import { readText } from '../../config/environment'
import { type Cluster, maxBackupFindings, maxBackupTextLength, type RestorePreview } from '../../contract'
import { externalHref } from '../../core/basePath'
import { AppError, errorMessage } from '../../core/errors'
import { shortenError } from '../../core/text/shortenError'
import { restoreCompareHref } from '../../format/restorePreview'
import { option, sh } from '../../format/shellQuote'
import { dashboardUrl } from '../../runtime/connect/runningInstance'
import { readSettings } from '../../runtime/readSettings'
import { chosenCluster } from '../chosenCluster'
import type { CommandContext } from '../command'
import { openSource } from '../source/openSource'
import type { Source } from '../source/source'
import { visibleJson, visibleText } from '../terminal/visibleText'
import { type CheckOptions, type CheckResult, checkFile } from './checkFile'
import { fingerprintKeyOf } from './fingerprintKey'
import { resultText, type UndoLinks } from './resultText'

type Flags = Record<'cluster' | 'server' | 'token', string | undefined> &
  Record<'asJson' | 'isReported' | 'acceptsFewerKeys', boolean> &
  Pick<CheckOptions, 'maxAgeMs'>

/** Implements `etcdscope check-backup`, and returns its exit code. */
export async function runCheck(file: string, flags: Flags, context: CommandContext): Promise<number> {
  const { terminal, env, abort } = context
  const { progress } = terminal
  const { maxAgeMs, acceptsFewerKeys } = flags
  const options = { env, signal: abort.signal, progress, log: () => undefined, maxAgeMs, acceptsFewerKeys }
  async function print(result: CheckResult, links: UndoLinks | null = null, isReported = false) {
    progress(null)
    const json = { ...result, undo: result.undo && { ...result.undo, ...links }, isReported }
    await terminal.write(flags.asJson ? `${visibleJson(json, 2)}\n` : resultText(result, links, terminal.paint))
    return result.verdict === 'good' ? 0 : 1
  }
  if ((flags.cluster ?? flags.server ?? readText(env, 'ETCDSCOPE_URL')) === null)
    return print(await checkFile(file, null, options))

  let source: Source | undefined
  let cluster: Cluster
  try {
    source = await openSource(flags, context)
    cluster = await chosenCluster(source, flags.cluster)
  } catch (error) {
    await source?.close()
    if (!(error instanceof AppError) || error.code === 'BAD_REQUEST') throw error
    // The server may be down together with the cluster, which is when the file matters most.
    const result = await checkFile(file, null, options)
    const verdict = result.verdict === 'bad' ? 'bad' : 'unknown'
    return print({
      ...result,
      verdict,
      problems: [...result.problems, `It was neither compared nor reported. ${error.message}`],
    })
  }
  try {
    const { server } = source
    const { settings } = readSettings(env)
    const fingerprintKey = fingerprintKeyOf(source, env)
    const result = await checkFile(file, { source, cluster, fingerprintKey, progress }, options)
    let isReported = false
    if (server && flags.isReported) {
      const cut = (text: string) => shortenError(text, maxBackupTextLength)
      const [problems = [], notes = []] = [result.problems, result.notes].map((all) =>
        all.slice(0, maxBackupFindings).map(cut),
      )
      const { verdict, revision, epoch, keys, unleasedKeys, outdatedAt } = result
      const report = { verdict, file: cut(file), revision, epoch, keys, unleasedKeys, outdatedAt, problems, notes }
      try {
        await server.reportBackup(cluster.name, report)
        isReported = true
      } catch (error) {
        terminal.note(
          visibleText(
            `etcdscope: The verdict was not reported. ${errorMessage(error)} Use --no-report to check without reporting.`,
          ),
        )
      }
    }
    const baseUrl = server?.url ?? (await dashboardUrl(settings))
    const linksOf = (undo: RestorePreview): UndoLinks => {
      const from = undo.isCurrentEpoch
        ? ['--epoch', String(undo.epoch), '--from-revision', String(BigInt(undo.revision) + 1n)]
        : undo.at
          ? ['--from', undo.at]
          : []
      const words = [option('--cluster', cluster.name), ...from, ...(server ? ['--server', server.url] : [])]
      return {
        compareUrl: externalHref(baseUrl, restoreCompareHref(cluster.name, undo)),
        exportCommand: sh`etcdscope export-changes ${words} > undone.csv`.text,
      }
    }
    const code = await print(result, result.undo && linksOf(result.undo), isReported)
    // Nobody would notice a job whose reports do not arrive.
    return server && flags.isReported && !isReported ? 1 : code
  } finally {
    await source.close()
  }
}
