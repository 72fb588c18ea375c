import { showLine } from '@/app/_client/keyName'
import type { WordPart } from './wordDiff'

/** Renders a line with its changed words highlighted. */
export function HighlightedWords({ parts }: { parts: readonly WordPart[] }) {
  return parts.map(({ changed, text }, index) => (changed ? <mark key={index}>{showLine(text)}</mark> : showLine(text)))
}
