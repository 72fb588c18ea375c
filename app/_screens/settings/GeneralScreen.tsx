'use client'

import { AboutPanel } from './AboutPanel'
import { LifecyclePanels } from './LifecyclePanels'
import './settings.css'

/** Shows the details of this instance, and lets an admin rename, archive or delete the cluster. */
export function GeneralScreen({ cluster }: { cluster: string }) {
  return (
    <div className="stack">
      <AboutPanel />
      <LifecyclePanels cluster={cluster} />
    </div>
  )
}
