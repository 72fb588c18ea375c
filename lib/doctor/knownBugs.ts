import { durableDefragmentation, isRelease } from '../core/cluster/etcdReleases'
import { compareVersions, hasFix } from '../core/cluster/serverVersion'

/**
 * Known etcd bugs that affect data, upgrades, reads, watches or access control. `fixedIn` lists one release per minor
 * version, from etcd's changelogs. Update `lib/core/cluster/etcdReleases.ts` after checking the list against them.
 */
interface ServerBug {
  readonly title: string
  /** Who is affected, and what to do until the upgrade. */
  readonly meaning: string
  readonly fixedIn: readonly string[]
  /** The first affected release. If omitted, all releases before the fix are affected. */
  readonly since?: string
  readonly losesData?: true
}

/** etcd's policy covers two minor versions, but 3.5 was still patched after 3.7.0. */
export const oldestSupported = '3.5.0'

/** Most severe first. */
const serverBugs: readonly ServerBug[] = [
  {
    title: 'A member that is killed under load may skip writes',
    meaning:
      'After a restart, the member lacks writes that the others have. After upgrading, check Consistency on Members for existing differences.',
    since: '3.5.0',
    fixedIn: ['3.5.3'],
    losesData: true,
  },
  {
    title: 'A defragmentation that overlaps with a snapshot from the leader may corrupt a member',
    meaning: 'Until the upgrade, defragment only members that have caught up, one at a time.',
    fixedIn: ['3.4.38', '3.5.23', '3.6.5'],
    losesData: true,
  },
  {
    title: 'A power failure after a defragmentation may lose writes',
    meaning:
      'The member can start from its old file, which lacks the later writes. Until the upgrade, run `sync` on its host after each defragmentation.',
    fixedIn: durableDefragmentation,
    losesData: true,
  },
  {
    title: 'The revision may decrease when a member crashes while it compacts',
    meaning:
      'The member then assigns different revisions than the others and rejects some writes. Compare a member with the others after a crash.',
    fixedIn: ['3.4.32', '3.5.14'],
    losesData: true,
  },
  {
    title: 'A member that crashes while it is defragmented may come back at another revision',
    meaning: 'Until the upgrade, take a snapshot before each defragmentation, and compare the members after a crash.',
    since: '3.5.0',
    fixedIn: ['3.5.6'],
    losesData: true,
  },
  {
    title: 'A write transaction that fails may be applied in part',
    meaning: 'The member crashes and may have different data after its restart.',
    since: '3.5.0',
    fixedIn: ['3.5.17'],
    losesData: true,
  },
  {
    title: 'A cluster of one member may lose a write that it has confirmed',
    meaning: 'It happens when etcd is killed right after the write. Clusters of several members are safe.',
    fixedIn: ['3.4.21', '3.5.5'],
    losesData: true,
  },
  {
    title: 'A former leader may revoke leases that are kept alive',
    meaning:
      'Keys attached to the lease are deleted while their owner is still running. In Kubernetes, this mainly affects Events.',
    fixedIn: ['3.4.31', '3.5.13'],
    losesData: true,
  },
  {
    title: 'With authentication, a member that caught up by snapshot may use outdated roles',
    meaning: 'The member accepts or rejects different writes than the others, so its data diverges.',
    fixedIn: ['3.4.22', '3.5.6'],
    losesData: true,
  },
  {
    title: 'A transaction that reads a compacted revision may make members diverge',
    meaning:
      'Affects applications that combine a write with a read at an explicit old revision in one transaction. Do that read in a separate request.',
    fixedIn: ['3.7.0'],
    losesData: true,
  },
  {
    title: 'This release line is no longer supported',
    meaning:
      '3.4.45 was the last 3.4 release. Later bugs and vulnerabilities are not fixed. Upgrade one minor version at a time, to its latest patch release.',
    fixedIn: [oldestSupported],
  },
  {
    title: 'An upgrade to 3.6 may bring removed members back',
    meaning:
      'They count for the quorum, and the cluster may stop. Before 3.6, bring every member to 3.5.32 or later and wait until all are healthy.',
    fixedIn: ['3.5.26'],
  },
  {
    title: 'A member may fail to start when it replays the promotion of a learner',
    meaning: 'The cluster then has one voter fewer. Update before you add or replace a member.',
    since: '3.6.0',
    fixedIn: ['3.6.4'],
  },
  {
    title: 'A power failure may discard a snapshot that a member has just received',
    meaning: 'The member may then be unable to start, and has to be replaced. The other members keep their data.',
    fixedIn: ['3.5.35', '3.6.15', '3.7.2'],
  },
  {
    title: 'A start with --force-new-cluster after a crash may leave a member unable to start',
    meaning: 'Every later start fails too. Copy the data directory before you use that flag.',
    since: '3.5.22',
    fixedIn: ['3.5.36', '3.6.17', '3.7.4'],
  },
  {
    title: 'A member may fail to start if its WAL has entries from 3.5',
    meaning:
      'Affects clusters that were recently upgraded from 3.5 through 3.6. Upgrade directly to a release with the fix.',
    since: '3.7.0',
    fixedIn: ['3.7.4'],
  },
  {
    title: 'Unfinished TLS handshakes may exhaust a member (GHSA-6vch-q96h-7gc3)',
    meaning:
      'Anyone who can connect to a TLS port can cause an outage, also of Kubernetes. Let a firewall admit only known hosts.',
    fixedIn: ['3.5.33', '3.6.14', '3.7.1'],
  },
  {
    title: "An update of a learner's peer URLs may promote it",
    meaning:
      'The quorum then counts on a member that may not have caught up. Remove the learner and add it again instead.',
    fixedIn: ['3.5.31', '3.6.12'],
  },
  {
    title: 'A watch may lose events after a compaction',
    meaning: 'Controllers may miss changes. So may etcdscope while it is catching up.',
    fixedIn: ['3.4.31', '3.5.13'],
  },
  {
    title: 'A watch may miss a delete after a compaction',
    meaning: 'A client may keep a deleted object until it lists again.',
    fixedIn: ['3.4.36', '3.5.18'],
  },
  {
    title: 'A compaction may drop the tombstone at its own revision',
    meaning: 'A watch that begins at that revision does not learn of the delete.',
    fixedIn: ['3.4.34', '3.5.16'],
  },
  {
    title: 'A linearizable read may be stale',
    meaning: 'After a leader change or a process pause, a read may return outdated data.',
    fixedIn: ['3.4.42', '3.5.28', '3.6.9'],
  },
  {
    title: 'A leader that was removed may serve a stale read',
    meaning: 'Move the leadership to another member before you remove the leader.',
    fixedIn: ['3.5.36'],
  },
  {
    title: 'Progress or events out of order on watchers that catch up',
    meaning:
      'A client that resumes from such a progress notification skips events. etcdscope does not request them from this version.',
    fixedIn: ['3.4.25', '3.5.8'],
  },
  {
    title: 'A watch on a future revision may receive older events',
    meaning: 'Clients may receive changes that they have already seen.',
    fixedIn: ['3.4.38', '3.5.22', '3.6.2'],
  },
  {
    title: 'A watch may deliver an event twice',
    meaning: 'Clients may process an event twice. etcdscope records each event once.',
    fixedIn: ['3.4.24', '3.5.8'],
  },
  {
    title: 'A renewal may succeed for a revoked lease',
    meaning:
      'Affects applications that use leases for locks or leader election. A client may believe that it still holds a lock.',
    fixedIn: ['3.4.38', '3.5.23', '3.6.5'],
  },
  {
    title: 'An alarm turns off authorization',
    meaning:
      'Affects clusters that rely on etcd authentication. Once NOSPACE or CORRUPT is raised, any user can disable authentication.',
    fixedIn: ['3.5.36'],
  },
  {
    title: 'Several APIs skip authorization (CVE-2026-33413)',
    meaning: 'Affects clusters that rely on etcd authentication. Allow only trusted clients to connect.',
    fixedIn: ['3.4.42', '3.5.28', '3.6.9'],
  },
  {
    title: 'Nested transactions bypass permissions (CVE-2026-33343)',
    meaning: 'Affects clusters that use etcd roles to limit users to certain keys.',
    fixedIn: ['3.4.42', '3.5.28', '3.6.9'],
  },
  {
    title: 'A Put in a transaction may bypass permissions with PrevKv or a lease',
    meaning: 'Affects clusters that use etcd roles. A user may read a value or attach a lease without permission.',
    fixedIn: ['3.4.44', '3.5.30', '3.6.11'],
  },
  {
    title: 'Certificate revocation lists may be ignored (GHSA-3wh4-j44w-pg92)',
    meaning:
      'Affects members that set both --client-crl-file and --listen-client-http-urls. They accept revoked certificates for gRPC.',
    fixedIn: ['3.5.32', '3.6.13', '3.7.0'],
  },
  {
    title: 'A watch may ignore permissions (GHSA-xg4h-6gfc-h4m8)',
    meaning:
      'A user who may read one key may watch all keys that follow it. Only clusters with authentication enabled are affected.',
    fixedIn: ['3.5.33', '3.6.14', '3.7.1'],
  },
  {
    title: 'A read with an empty range end may ignore permissions',
    meaning:
      'With a crafted request, a user who may read one key can read all keys that follow it. Only clusters with authentication enabled are affected.',
    fixedIn: ['3.5.37', '3.6.18', '3.7.5'],
  },
]

export interface KnownBug {
  readonly title: string
  readonly meaning: string
  /** Null if all versions before the fix are affected. */
  readonly since: string | null
  /** The release of this minor version that fixes the bug. If there is none, the first later release with the fix. */
  readonly fixedIn: string
  readonly losesData: boolean
}

/** Caches results by version, because members report the same version every second for months. */
const cache = new Map<string, readonly KnownBug[]>()
const maxCachedVersions = 100

/** The bugs that a server of this version still has, most severe first. */
export function knownBugs(version: string): readonly KnownBug[] {
  const known = cache.get(version)
  if (known !== undefined) return known
  const bugs = bugsOf(version)
  if (cache.size >= maxCachedVersions) cache.clear()
  cache.set(version, bugs)
  return bugs
}

function bugsOf(version: string): readonly KnownBug[] {
  if (!isRelease(version)) return []
  const line = version.split('.').slice(0, 2).join('.')
  return serverBugs
    .filter(({ since, fixedIn }) => !hasFix(version, fixedIn) && compareVersions(version, since ?? '0') >= 0)
    .map(({ title, meaning, since = null, fixedIn, losesData = false }) => {
      return { title, meaning, since, fixedIn: fixIn(line, fixedIn), losesData }
    })
}

function fixIn(line: string, fixedIn: readonly string[]): string {
  return fixedIn.find((fix) => fix.startsWith(`${line}.`)) ?? fixedIn[0] ?? ''
}
