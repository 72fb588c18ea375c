'use client'

import { usePodConfig } from '@/app/_client/usePodConfig'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { StatusMark, type StatusTone } from '@/app/_ui/StatusMark'
import type { Change, PodConfigItem } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'

const kinds: Readonly<Record<string, 'ConfigMap' | 'Secret'>> = { configmaps: 'ConfigMap', secrets: 'Secret' }

/**
 * Shows which version of a ConfigMap or Secret each running container started with, as inferred from timestamps. For a
 * ConfigMap or Secret, lists the containers that read it. For a Pod, lists everything that the Pod reads.
 */
export function ConfigAtStart({ cluster, named }: { cluster: string; named: Change }) {
  const { resource, namespace, name } = named
  const kind = kinds[resource ?? '']
  const ofPod = resource === 'pods'
  const applies = namespace !== null && name !== null && (ofPod || kind !== undefined)
  if (!applies) return null
  return (
    <ConfigUses cluster={cluster} params={ofPod ? { namespace, pod: name } : { namespace, kind, name }} ofPod={ofPod} />
  )
}

interface PodConfigParams {
  readonly namespace: string
  readonly pod?: string | undefined
  readonly kind?: 'ConfigMap' | 'Secret' | undefined
  readonly name?: string | undefined
}

function ConfigUses({ cluster, params, ofPod }: { cluster: string; params: PodConfigParams; ofPod: boolean }) {
  const query = usePodConfig(cluster, params, true)
  const items = query.data?.items ?? []
  const unknown = items.filter((item) => item.stale === null).length
  const stale = items.filter((item) => item.stale === true).length
  const isPartial = query.data?.truncated === true
  const title = ofPod ? 'Config at start' : 'Read by'
  const note =
    items.length === 0 ? undefined : `${stale} of ${items.length} stale${unknown === 0 ? '' : `, ${unknown} unknown`}`
  const foot = items.length === 0 ? undefined : 'Inferred from container start times and write times'
  return (
    <Panel title={title} note={note} foot={foot} flush>
      {queryState(query, {
        failed: 'The containers’ configuration could not be determined',
        isEmpty: items.length === 0 && !isPartial,
        empty: { title: ofPod ? 'Its running containers read no configuration' : 'No running container reads it' },
      }) ?? (
        <ul className="uses-list">
          {[...items].sort(staleFirst).map((item) => (
            <UseRow key={`${item.pod} ${item.container} ${item.key} ${item.way}`} {...{ cluster, item, ofPod }} />
          ))}
        </ul>
      )}
      {isPartial && (
        <p className="nearby-left">
          {query.isError ? 'Not all Pods could be checked.' : 'More Pods are being checked…'}
        </p>
      )}
    </Panel>
  )
}

const rank = (item: PodConfigItem) => (item.stale === true ? 0 : item.stale === null ? 1 : 2)
const staleFirst = (a: PodConfigItem, b: PodConfigItem) => rank(a) - rank(b)

function UseRow({ cluster, item, ofPod }: { cluster: string; item: PodConfigItem; ofPod: boolean }) {
  const shared = useSharedSearch()
  const tone: StatusTone = item.stale === null ? 'unknown' : item.stale ? 'warn' : 'ok'
  const revisions = { from: item.revisionAtStart ?? undefined, to: item.currentRevision ?? undefined }
  const differs = item.stale === true && revisions.from !== undefined && revisions.to !== undefined
  return (
    <li title={item.reason}>
      <StatusMark tone={tone} />
      <div>
        <span className="uses-name">
          {ofPod ? (
            <>
              <span className="mid">{item.kind} </span>
              <b>{item.name}</b>
            </>
          ) : (
            <b>{item.pod}</b>
          )}
        </span>
        <small>
          {item.container}, {usageLabels[item.way]},{' '}
          {differs ? (
            <a className="link" href={objectHref(cluster, { key: item.key }, revisions, shared)}>
              started with {item.revisionAtStart}, now {item.currentRevision}
            </a>
          ) : (
            stalenessText(item)
          )}
        </small>
      </div>
    </li>
  )
}

const usageLabels: Readonly<Record<PodConfigItem['way'], string>> = {
  env: 'env',
  envFrom: 'envFrom',
  volume: 'volume',
  subPath: 'subPath',
  imagePullSecrets: 'image pull',
}

function stalenessText({ stale, revisionAtStart, currentRevision }: PodConfigItem): string {
  if (stale === false) return `current since the start, revision ${revisionAtStart}`
  if (stale === true) return currentRevision === null ? 'deleted since the start' : 'created since the start'
  return 'not known'
}
