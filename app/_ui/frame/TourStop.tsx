'use client'

import { useCluster, useLeaderChanges } from '@/app/_client/queries'
import { useWorkloadCounts } from '@/app/_client/workloadQueries'
import { screenHref } from '@/lib/contract/plain'
import { Button, LinkButton } from '../Button'
import { tourLiveText, tourStops } from './tourStops'

interface TourStopProps {
  readonly cluster: string
  /** The ID of the stop, from the URL. */
  readonly at: string
  readonly onEnd: () => void
}

/** Explains one concept on the screen that shows it, with live data from the cluster. */
export function TourStop({ cluster, at, onEnd }: TourStopProps) {
  const stop = tourStops.find(({ id }) => id === at)
  const known = useCluster(cluster).data
  const changes = useLeaderChanges(cluster, { from: '-24h', to: 'now' }).data
  const workloads = useWorkloadCounts(cluster).data?.healthCounts
  if (stop === undefined) return null
  const number = tourStops.indexOf(stop)
  const next = tourStops[number + 1]
  return (
    <section className="tour panel" aria-label="Tour">
      <p>
        <b>{stop.title}</b> {stop.meaning}{' '}
        {known !== undefined && tourLiveText(stop.id, { cluster: known, changes, workloads })}
      </p>
      <div>
        <small className="dim">
          {number + 1} of {tourStops.length}
        </small>
        <Button onClick={onEnd}>End</Button>
        {next !== undefined && (
          <LinkButton href={screenHref(cluster, next.screen, { tour: next.id })}>Next: {next.name}</LinkButton>
        )}
      </div>
    </section>
  )
}
