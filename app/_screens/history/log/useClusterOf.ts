import { usePathname } from 'next/navigation'
import { findScreen } from '../../screenPaths'
import type { LoggedChange } from './mergePages'

/** Only a list of several clusters names the cluster of each change. */
export function useClusterOf(change: LoggedChange | undefined): string {
  const pathname = usePathname()
  return change?.cluster ?? findScreen(pathname)?.cluster ?? ''
}
