import type { RecoveryStep } from '../../contract'
import { listText } from '../../core/text/listText'
import { etcdctl, initialCluster, peerUrlsOf } from '../../format/etcdctl'
import { backupWord, fileNameOf, fillSteps } from '../../format/recovery/fillSteps'
import { commaList, requiredVariable, sh, shellQuote } from '../../format/shellQuote'
import type { Candidate, Situation } from './situation'

/**
 * The steps that form a new cluster. A rebuild restores a survivor's database like a backup, instead of using
 * `--force-new-cluster` (ADR 0063). No step deletes data.
 */

const dataDir = requiredVariable('DATA_DIR')
const stamp = '$(date +%Y%m%d-%H%M%S)'
const setAside = `{ [ ! -e ${dataDir}/member ] || mv ${dataDir}/member ${dataDir}/"member.old-${stamp}"; }`

export const addMemberPointer = 'The commands are under "Add a member" in the manual (docs/guides/recovery.md).'

const step = (text: string, command?: string): RecoveryStep => (command ? { text, command } : { text })

/** Restoring makes every listed member a voter, so learners are left out. */
export const newMembersOf = ({ members }: Situation) =>
  members.filter(({ state, isLearner, name }) => state !== 'gone' && !isLearner && name !== '')

export function rebuildSteps(situation: Situation, survivor: Candidate): RecoveryStep[] {
  const { rebuild } = situation.distribution
  if (rebuild) return [...fillSteps(rebuild, survivor, newMembersOf(situation)), ...afterwards(situation)]
  const { name, state, lastKnown } = survivor
  const file = `${fileNameOf(survivor)}-${situation.token}.db`
  const expected = lastKnown?.revision
    ? ` Its revision should be at least ${lastKnown.revision}. If it is lower, more is lost.`
    : ''
  return [
    ...(state === 'responding'
      ? []
      : [
          step(
            `Start etcd on ${name} if it is stopped, and wait ten seconds. It then applies the writes that are only in its log, although it answers no requests.`,
            startCommand(situation, survivor),
          ),
        ]),
    ...stopEverything(situation),
    step(`On ${name}, copy the database.`, `cp ${dataDir}/member/snap/db ${file}`),
    step(`On ${name}, check the copy.${expected}`, `${toolOf(situation)} snapshot status ${file} --write-out=table`),
    step(`Copy ${file} to the working directory on every other host.`),
    ...restoreEverywhere(situation, `${file} --skip-hash-check`, BigInt(lastKnown?.revision ?? 0)),
  ]
}

export function backupSteps(situation: Situation, revision: bigint | null): RecoveryStep[] {
  const { restore } = situation.distribution
  const members = newMembersOf(situation)
  const subject = members.find(({ state }) => state === 'responding') ?? members[0]
  const prepare = (where: string) => step(`Copy the backup to ${where}, and set BACKUP to its path there.`)
  if (restore && subject)
    return [prepare('the host that restores it'), ...fillSteps(restore, subject, members), ...afterwards(situation)]
  return [
    prepare('every host'),
    step(
      `Check the file. It must be unpacked${revision === null ? '' : ` and have revision ${revision}`}. If it is a copied database, add --skip-hash-check to the restore commands.`,
      `${toolOf(situation)} snapshot status ${backupWord} --write-out=table`,
    ),
    ...stopEverything(situation),
    ...restoreEverywhere(situation, backupWord, revision ?? 0n),
  ]
}

export function emptyClusterSteps(situation: Situation): RecoveryStep[] {
  const flags = sh`--initial-cluster=${initialCluster(newMembersOf(situation))} --initial-cluster-token=${situation.token} --initial-cluster-state=new`
  return [
    ...stopEverything(situation),
    step('On every host, move the old data aside.', setAside),
    step(`Start etcd on ${namesOf(newMembersOf(situation))} with these settings in place of the usual ones: ${flags}`),
    healthCheck(newMembersOf(situation)),
    bringBack(situation),
    step("Create etcd's users and roles again, if it had any. Then start the clients."),
  ]
}

export const startCommand = ({ distribution: { start } }: Situation, member: Candidate) =>
  start && fillSteps([{ text: '', command: start }], member, [])[0]?.command

export const healthCheck = (members: readonly Candidate[], text = 'Check that the members are healthy.') =>
  step(text, etcdctl(members, 'endpoint', 'health'))

export const namesOf = (members: readonly Candidate[]) => listText(members.map(({ name, id }) => name || String(id)))

function stopEverything({ distribution, isKubernetes, members }: Situation): RecoveryStep[] {
  const known = [...new Set(members.flatMap(({ dataDirectory }) => dataDirectory ?? []))]
  const hint = known.length === 1 ? ` etcd was started with ${known[0]}.` : ''
  return [
    step(
      isKubernetes
        ? 'Stop every API server, controller manager and scheduler.'
        : 'Stop the applications that use etcd, if you can.',
      distribution.stopClients,
    ),
    step(
      'Stop etcd on every host, and wait until it has exited. Make sure that a host which you cannot reach does not return with its old data.',
      distribution.stop,
    ),
    step(
      `On every host, work as the user that owns etcd's data directory, and set DATA_DIR to that directory.${hint} If etcd has a separate --wal-dir, move that aside and add --wal-dir to the restore command.`,
    ),
  ]
}

function restoreEverywhere(situation: Situation, source: string, revision: bigint): RecoveryStep[] {
  const { token, distribution } = situation
  const members = newMembersOf(situation)
  // Restoring inside the data directory also works if that is a mount point, and changes no configuration.
  const restored = `${dataDir}/${token}`
  const flagsOf = (member: Candidate) => [
    sh`--name=${member.name}`,
    sh`--initial-advertise-peer-urls=${commaList(peerUrlsOf(member))}`,
    sh`--initial-cluster=${initialCluster(members)}`,
    `--initial-cluster-token=${token}`,
    ...(canBump(situation) ? [`--bump-revision=${bumpOf(situation, revision)}`, '--mark-compacted'] : []),
  ]
  const [first] = members
  return [
    ...members.map((member) =>
      step(
        `On ${member.name}, restore the file. This does not touch the old data.`,
        `${toolOf(situation)} snapshot restore ${source} --data-dir=${restored} ${flagsOf(member).join(' ')}`,
      ),
    ),
    step(
      'On every host, put the restored data in place. The old data is kept beside it.',
      `[ -e ${restored}/member ] && ${setAside} && mv ${restored}/member ${dataDir}/member && rmdir ${restored}`,
    ),
    step(
      `Start etcd on ${namesOf(members)} with the usual settings, and without --force-new-cluster.`,
      first && distribution.start && startCommand(situation, first),
    ),
    healthCheck(
      members,
      'Check that the members are healthy. An alarm such as NOSPACE comes back with the data, and `etcdscope recover` then prints how to clear it.',
    ),
    ...afterwards(situation),
  ]
}

function afterwards(situation: Situation): RecoveryStep[] {
  const { isKubernetes, distribution, members } = situation
  const leftOut = members.filter((one) => !newMembersOf(situation).includes(one))
  const unbumped = ' Without a revision bump, a client that is not restarted can miss changes for good.'
  const restart = isKubernetes
    ? 'Start or restart every API server, controller manager and scheduler. Then restart every kubelet, kube-proxy and other controller.'
    : 'Start or restart every client, because its watches and caches refer to the old history.'
  return [
    step(`${restart}${canBump(situation) ? '' : unbumped}`, distribution.startClients),
    bringBack(situation),
    ...(leftOut.length === 0
      ? []
      : [
          step(
            `The new cluster does not have ${namesOf(leftOut)}. Add any replacement as a learner, one at a time. ${addMemberPointer}`,
          ),
        ]),
  ]
}

function bringBack({ cluster, isKubernetes }: Situation): RecoveryStep {
  const file = isKubernetes ? 'lost.yaml' : 'lost.sh'
  return step(
    `When etcdscope records the new cluster, export the lost writes. Review ${file}, and apply it as its first lines say.`,
    `etcdscope export --lost --cluster ${shellQuote(cluster.name)} --format ${isKubernetes ? 'yaml' : 'txn-script'} > ${file}`,
  )
}

const toolOf = ({ version }: Situation) => (/^3\.[0-4]\./.test(version ?? '') ? 'etcdctl' : 'etcdutl')

/** The flags exist since 3.4.27 and 3.5.10. An unknown version is assumed to be recent. */
export function canBump({ version }: Situation): boolean {
  const [, minor, patch] = /^3\.(\d+)\.(\d+)/.exec(version ?? '')?.map(Number) ?? []
  if (minor === undefined || patch === undefined) return true
  return minor > 5 || (minor === 5 && patch >= 10) || (minor === 4 && patch >= 27)
}

/** The bump must exceed every revision that a client has seen. A round number stays the same if the plan is printed again. */
function bumpOf({ highestRevision }: Situation, revision: bigint): bigint {
  const billion = 1_000_000_000n
  return ((highestRevision - revision + billion / 10n) / billion + 1n) * billion
}
