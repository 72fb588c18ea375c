'use client'

import { endpointHref } from '@/app/_client/api'
import { useHasKubernetes } from '@/app/_client/useContents'
import { Icon } from '@/app/_ui/Icon'
import type { KeyName } from '@/lib/contract'
import './compare.css'

interface ExportLinksProps {
  readonly cluster: string
  /** One key, or everything under a prefix. */
  readonly what: KeyName | { readonly prefix: string }
  readonly at: string
  readonly epoch?: number | undefined
  /** Added to the YAML link's label, such as "at 12:04:11", on pages that show several points in time. */
  readonly when?: string | undefined
}

/** Downloads the state at a point in time. Plain links let the browser show progress and cancel the download. */
export function ExportLinks({ cluster, what, at, epoch, when }: ExportLinksProps) {
  const hasKubernetes = useHasKubernetes(cluster)
  const href = (format: 'yaml' | 'ndjson') => endpointHref('export', { cluster, ...what, at, epoch, format })
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset is for form controls
    <span className="export-links" role="group" aria-label="Export">
      {hasKubernetes && (
        <a className="btn" href={href('yaml')} download title="For kubectl, without server-managed fields">
          <Icon name="download" size={14} />
          YAML{when !== undefined && ` ${when}`}
        </a>
      )}
      <a className="btn" href={href('ndjson')} download title="Every key as recorded, one per line">
        <Icon name="download" size={14} />
        NDJSON
      </a>
    </span>
  )
}
