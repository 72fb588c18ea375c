import { showLine } from '@/app/_client/keyName'
import type { WordPart } from './wordDiff'

const showLines = (text: string) => text.split('\n').map(showLine).join('\n')

export function HighlightedWords({ parts }: { parts: readonly WordPart[] }) {
  return parts.map(({ changed, text }, index) =>
    changed ? <mark key={index}>{showLines(text)}</mark> : showLines(text),
  )
}
