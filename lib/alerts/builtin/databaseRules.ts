import { limits } from '../../core/cluster/limits'
import { etcdctlAtMember } from '../../format/clusterCommands'
import { type BuiltInRule, both, compared, divided, expression, hour, latest, minute, number, rule } from './build'

const dbSize = 'etcd_mvcc_db_total_size_in_bytes'
const dbInUse = 'etcd_mvcc_db_total_size_in_use_in_bytes'
const quota = 'etcd_server_quota_backend_bytes'
/** A negative quota disables the limit. */
const quotaSet = compared(latest(quota), '>', number(0))
const quotaShare = divided(latest(dbSize), quotaSet)
const sizeWindow = { op: 'window' as const, metric: dbSize, where: [], windowMs: 4 * hour }
const forecastFrom = (windowMs: number) =>
  divided({ ...sizeWindow, windowMs, fn: 'predict-linear', aheadMs: 4 * hour }, quotaSet)

export const quotaFullSummary = '{{ cluster }}: database full in about {{ value }}'

export const freeSpaceStep = 'Stop the client that causes the growth, and delete data that is not needed.'

const quotaTexts = {
  description: 'At the quota, etcd raises the NOSPACE alarm and the cluster rejects writes.',
  impact: 'At the quota, etcd raises the NOSPACE alarm and the whole cluster rejects writes.',
  diagnosis: [
    'Open Revisions to see which prefix is growing and which client writes to it.',
    'Open Members to see how much space defragmentation would reclaim, and check that the history is compacted regularly.',
  ],
  mitigation: [
    freeSpaceStep,
    'Follow the steps under What to do on Members. They save a backup, compact only what is recorded, and defragment one member at a time. Compaction alone does not shrink the file.',
    'If the data is needed, raise `--quota-backend-bytes` on every member.',
    `If NOSPACE was raised, run \`${etcdctlAtMember} alarm disarm\`.`,
    'If the source is the API server, the quota is assumed until you set `kubernetes.etcdQuota`.',
  ],
}

export const databaseRules: readonly BuiltInRule[] = [
  rule('etcdAlarm', { kind: 'state', state: 'alarm' }, '>', [['critical', 0, 0]], {
    summary: '{{ cluster }}: {{ labels.raisedBy }} has raised the alarm {{ labels.type }}',
    description: 'The cluster rejects writes until the cause is fixed and the alarm is disarmed.',
    meaning:
      'etcd has raised an alarm. NOSPACE means that a database reached its quota. CORRUPT means that the members do not store the same data.',
    impact: 'The whole cluster rejects writes. With NOSPACE, reads and deletions still work.',
    checksFirst: true,
    diagnosis: [
      'Run `etcdctl alarm list`.',
      'For NOSPACE, compare the database size with the quota on Members. For CORRUPT, check there which member differs from the majority.',
    ],
    mitigation: [
      'For NOSPACE, first restore any member that is down. Then follow the steps of `etcdscope status`, or of What to do on Members: back up, compact, and defragment one member at a time.',
      'For CORRUPT, replace the affected member as described for etcdHashDivergence.',
      `Then run \`${etcdctlAtMember} alarm disarm\`.`,
    ],
  }),
  rule('etcdDatabaseQuotaLowSpace', expression(quotaShare), '>', [['critical', limits.quotaShare.mixin, 10 * minute]], {
    summary: '{{ cluster }}: the database on {{ labels.member }} is at {{ value }} of its quota',
    meaning: "A member's database file has almost reached its quota.",
    ...quotaTexts,
  }),
  rule(
    'etcdDatabaseQuotaLowSpaceOpenShift',
    expression(quotaShare),
    '>',
    [
      ['info', limits.quotaShare.info, 10 * minute],
      ['warning', limits.quotaShare.warning, 10 * minute],
      ['critical', limits.quotaShare.critical, 10 * minute],
    ],
    {
      summary: '{{ cluster }}: the database on {{ labels.member }} is at {{ value }} of its quota',
      meaning:
        "A member's database file is approaching its quota. This rule uses OpenShift's thresholds, which warn earlier than etcdDatabaseQuotaLowSpace.",
      notifiesWith: 'etcdDatabaseQuotaLowSpace',
      ...quotaTexts,
    },
  ),
  rule(
    'etcdExcessiveDatabaseGrowth',
    expression(
      both(forecastFrom(4 * hour), {
        op: 'or',
        left: compared(
          divided({ ...sizeWindow, fn: 'last' }, { ...sizeWindow, fn: 'max' }),
          '>',
          number(limits.shrinkRatio),
        ),
        right: compared(forecastFrom(10 * minute), '>', number(1)),
      }),
    ),
    '>',
    // It keeps firing until the short forecast no longer includes a defragmentation.
    [['warning', 1, 10 * minute, 15 * minute]],
    {
      summary: '{{ cluster }}: the database on {{ labels.member }} is growing toward its quota',
      meaning:
        'At the growth rate of the last 4 hours, the database exceeds its quota within the next 4 hours. The value is the projected size as a share of the quota. After a defragmentation, the growth of the last 10 minutes must give the same result.',
      ...quotaTexts,
    },
  ),
  rule(
    'etcdQuotaFullSoon',
    { kind: 'state', state: 'quota-hours-left' },
    '<',
    [
      ['warning', limits.quotaHoursLeft.warning, 30 * minute],
      ['critical', limits.quotaHoursLeft.critical, 10 * minute],
    ],
    {
      summary: quotaFullSummary,
      meaning:
        'The database will reach its quota soon. The forecast is linear and uses the last 4 hours, or the time since the last defragmentation.',
      ...quotaTexts,
    },
  ),
  rule(
    'etcdDatabaseHighFragmentationRatio',
    expression(
      both(divided(latest(dbInUse), latest(dbSize)), compared(latest(dbInUse), '>', number(limits.freeShare.minBytes))),
    ),
    '<',
    [['warning', 1 - limits.freeShare.warning, 10 * minute]],
    {
      summary: '{{ cluster }}: only {{ value }} of the database on {{ labels.member }} is in use',
      description: 'The rest of the file is free pages, which count toward the quota.',
      meaning: 'Much of the database file is free pages. Databases with 100 MiB or less in use are ignored.',
      impact: 'The file uses more disk space and more of the quota than the data needs.',
      defragments: true,
      diagnosis: ['Compare the total size with the size in use on Members.'],
      mitigation: [
        `Run \`${etcdctlAtMember} defrag\` on one member at a time, the leader last. A member does not serve requests while it is being defragmented.`,
      ],
    },
  ),
  rule(
    'etcdBackupTooOld',
    { kind: 'state', state: 'backup-age-hours' },
    '>',
    [['warning', limits.backupAgeHours.warning, 10 * minute]],
    {
      summary: '{{ cluster }}: no etcd snapshot seen for {{ value }}',
      description: 'No member was seen serving a snapshot to a client in that time.',
      meaning:
        'No backup through the Snapshot API was observed. The default threshold suits a daily backup. Disk copies, and snapshots taken while etcdscope was not running, are not detected.',
      impact: 'A restore would lose every change since the last backup.',
      diagnosis: [
        'Check the schedule, log and credentials of the backup job.',
        'Check the age of the newest backup file.',
      ],
      mitigation: [
        'Run `etcdctl snapshot save FILE`. The Members page has the full command under What to do > Backups.',
        'Repair the backup job.',
      ],
    },
    { enabled: false },
  ),
  rule(
    'etcdBackupDataTooOld',
    { kind: 'state', state: 'backup-data-age-hours' },
    '>',
    [['warning', limits.backupAgeHours.warning, 10 * minute]],
    {
      summary: '{{ cluster }}: the last good backup lacks the changes of {{ value }}',
      description: 'No newer good backup has been reported. The backup job or its check may have stopped.',
      meaning:
        'The age counts from the first change that the last good backup lacks. The rule applies once `etcdscope check-backup FILE` has reported a good backup. The default threshold suits a daily backup.',
      impact: 'A restore would lose every change of that time.',
      diagnosis: [
        'On the Members page, open What to do > Backups to see the last good backup and when it was checked.',
        'Check that the backup job and its check still run, and that the job does not read from a member that is behind.',
      ],
      mitigation: ['Save a snapshot, and check it with `etcdscope check-backup FILE --server URL`.', 'Repair the job.'],
    },
  ),
  rule('etcdBackupCheckFailed', { kind: 'state', state: 'backup-check-failed' }, '>', [['warning', 0, 0]], {
    summary: '{{ cluster }}: the backup {{ labels.file }} failed its check',
    description: 'The backup is bad or could not be checked.',
    meaning:
      'The last verdict that `etcdscope check-backup FILE` reported is not good. The alert resolves when a good backup is reported.',
    impact: 'A restore may have to use an older backup, and would then lose more changes.',
    diagnosis: ['On the Members page, open What to do > Backups to see the reason and the last good backup.'],
    mitigation: [
      'Save a new snapshot and check it.',
      'If keys differ again, save the snapshot from another member, and compare the members with `etcdctl endpoint hashkv`.',
    ],
  }),
]
