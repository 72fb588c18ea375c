import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Environment, readText } from '../config/environment'
import type { Settings } from '../config/settings'
import type { Clock } from '../core/clock'
import { errorMessage } from '../core/errors'
import type { Log } from '../core/log'
import type { StoreReader } from '../store'
import { writeRedirectFile } from './ownerLink'

/** Opens the dashboard in the browser at the first start (ADR 0089). */

interface Host {
  readonly platform: NodeJS.Platform
  readonly env: Environment
  readonly stdin: { readonly isTTY?: boolean }
  readonly stdout: { readonly isTTY?: boolean }
}

/** True in an interactive terminal on a machine whose screen the user sees. */
export function isAtDesktop(host: Host): boolean {
  const hasAny = (...names: string[]) => names.some((name) => readText(host.env, name) !== null)
  if (hasAny('SSH_CONNECTION', 'SSH_TTY') || !/^(|0|false)$/i.test(host.env.CI ?? '')) return false
  const hasScreen =
    ['darwin', 'win32'].includes(host.platform) || hasAny('DISPLAY', 'WAYLAND_DISPLAY', 'WSL_DISTRO_NAME')
  return hasScreen && host.stdout.isTTY === true && host.stdin.isTTY === true
}

/**
 * Notes this start in the data directory, and returns true if it is the first. The demo counts separately, because most
 * users try it before their own cluster. A start that cannot be noted is not the first, or every start would open a tab.
 */
export function recordFirstStart({ dataDir, demo }: Pick<Settings, 'dataDir' | 'demo'>): boolean {
  try {
    writeFileSync(join(dataDir, demo ? '.demo-started' : '.started'), '', { flag: 'wx' })
    return true
  } catch {
    return false
  }
}

const pollMs = 100
const maxPolls = 100

/** Until the collector has registered the clusters, the first page would show none, or the demo that they replace. */
export async function untilClustersAreListed(
  { clusters }: Pick<Settings, 'clusters'>,
  reader: Pick<StoreReader, 'clusters'>,
  clock: Clock,
): Promise<void> {
  const replacesDemo = clusters.some(({ isSaved }) => isSaved)
  for (let polls = 0; polls < maxPolls; polls++) {
    const rows = await reader.clusters().catch(() => [])
    const areListed = clusters.every(({ name }) => rows.some((row) => row.name === name))
    if (areListed && !(replacesDemo && rows.some(({ demo }) => demo))) return
    await clock.sleep(pollMs)
  }
}

/** Never rejects, because the dashboard works without it. */
export async function openBrowser(
  { url, link }: { url: string; link: string | null },
  dataDir: string,
  log: Log,
): Promise<void> {
  log('  browser   opening the dashboard. --no-open turns this off.')
  const warn = (cause: string) => log(`  note      the browser did not open (${cause}). Open ${url} yourself.`, 'warn')
  try {
    const { default: open } = await import('open')
    const opener = await open(link === null ? url : writeRedirectFile(dataDir, link))
    opener.once('exit', (code) => code && warn(`exit code ${code}`))
  } catch (error) {
    warn(errorMessage(error))
  }
}
