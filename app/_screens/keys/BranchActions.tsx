'use client'

import { exactBytes, plural } from '@/app/_client/format'
import { branchOf, showKey } from '@/app/_client/keyName'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { screenHref } from '@/lib/contract/plain'
import { ExportLinks } from '../compare/ExportLinks'
import { keyOfBranch, type TreeRow } from './prepareTree'

interface BranchActionsProps {
  readonly cluster: string
  readonly row: TreeRow | null
  readonly prefix: string
  /** The selected point in time, as an API parameter. */
  readonly at: string
  readonly onPrefix: (prefix: string) => void
}

/** Shows the focused row's full path and actions. They are outside the tree, so that the tree stays one tab stop. */
export function BranchActions({ cluster, row, prefix, at, onPrefix }: BranchActionsProps) {
  if (row === null || !('node' in row)) {
    return (
      <>
        <span>Arrow keys move, Enter opens, letters find a name</span>
        <span className="keys-actions">
          <ExportLinks cluster={cluster} what={{ prefix }} at={at} />
        </span>
      </>
    )
  }
  const { node } = row
  const branch = node.kind === 'branch' ? node.name.prefix : branchOf(node.name.key ?? '')
  const isText = node.kind === 'branch' ? node.name.prefixBase64 === undefined : node.name.key !== undefined
  return (
    <>
      <code className="keys-path">{showKey(node.kind === 'branch' ? keyOfBranch(node.name) : node.name).text}</code>
      {node.kind === 'branch' && (
        <span>
          {plural(node.count, 'key')}, {exactBytes(node.valueBytes)}
        </span>
      )}
      {isText && branch !== '' && (
        <span className="keys-actions">
          {branch !== prefix && (
            <button type="button" className="link" onClick={() => onPrefix(branch)}>
              {node.kind === 'branch' ? 'Only this prefix' : 'Only its prefix'}
            </button>
          )}
          <ChangesLink cluster={cluster} prefix={branch}>
            Changes under this prefix
          </ChangesLink>
          <ExportLinks cluster={cluster} what={node.kind === 'branch' ? { prefix: branch } : node.name} at={at} />
        </span>
      )}
    </>
  )
}

/** Links to the change log for a prefix in the page's time range. */
export function ChangesLink(props: { cluster: string; prefix: string; className?: string; children: React.ReactNode }) {
  const shared = useSharedSearch()
  return (
    <a
      className={props.className ?? 'link'}
      href={screenHref(props.cluster, 'history', { prefix: props.prefix }, shared)}
      title={`What was written under ${props.prefix}`}
    >
      {props.children}
    </a>
  )
}
