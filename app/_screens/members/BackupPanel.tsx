'use client'

import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { LinkButton } from '@/app/_ui/Button'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { Status } from '@/app/_ui/StatusMark'
import type { BackupCheck } from '@/lib/contract'
import { restoreCompareHref, restorePreviewLines } from '@/lib/format/restorePreview'
import { formatTimestamp, plural } from '@/lib/format/units'
import { Lines } from './ProcedureList'

/** The last good backup that a job reported, what restoring it would undo now, and a later failed check. */
export function BackupPanel({ cluster }: { cluster: string }) {
  const { nowMs } = useRange()
  const backups = useApi('backups', { cluster })
  const { last, lastGood: good } = backups.data ?? {}
  const point = good?.revision && good.epoch ? { cluster, revision: good.revision, epoch: good.epoch } : null
  const preview = useApi('restorePreview', point)
  const checked = ({ file, at }: BackupCheck) => `${file}, checked ${formatTimestamp(Date.parse(at), nowMs)}`
  return (
    <Panel
      title="Backups"
      actions={
        preview.data && <LinkButton href={restoreCompareHref(cluster, preview.data)}>Compare with now</LinkButton>
      }
    >
      {queryState(backups, { failed: 'The backups could not be loaded' }) ?? (
        <div className="maintenance">
          {last && last.verdict !== 'good' && (
            <>
              <Status tone={last.verdict === 'bad' ? 'critical' : 'warn'}>
                {last.verdict === 'bad' ? 'Bad backup' : 'Backup that could not be checked'}: {checked(last)}
              </Status>
              <Lines lines={last.problems} />
            </>
          )}
          {good ? (
            <>
              <Status tone="ok">Last good backup: {checked(good)}</Status>
              <Lines
                lines={[
                  `It has ${plural(good.keys ?? 0, 'key')} at revision ${good.revision}.`,
                  ...good.notes,
                  ...(preview.data ? restorePreviewLines(preview.data) : []),
                  ...(preview.error ? [`What a restore would undo is unknown. ${preview.error.message}`] : []),
                ]}
              />
            </>
          ) : (
            <Status tone="unknown">
              No good backup has been reported. Run <code>etcdscope check-backup</code> with <code>--server</code> after
              each backup.
            </Status>
          )}
        </div>
      )}
    </Panel>
  )
}
