import { JSONParser, TokenType } from '@streamparser/json'
import { maxEventLength, maxValues, parsedOrNull } from '../audit/json'
import { eventLists, eventsIn } from '../audit/unwrap'
import { AppError } from '../core/errors'
import type { JsonObject } from '../core/json/jsonObject'
import { SkippedRecords } from '../core/parse/skippedRecords'
import { badFile } from './badFile'
import { textChunks, textLines } from './textLines'

/** Reads a saved audit log in bounded memory: one event per line, or JSON documents as the clouds export them. */

type Batches = AsyncGenerator<readonly JsonObject[]>

/** The format is detected from this many characters at the start of the file. */
const sampleLength = 4 * 1024 * 1024
/** Limits JSON nesting, because each level needs memory. This is twice what the API server accepts. */
const maxDepth = 20_000

const otherRecord = 'without a Kubernetes audit event, which has an auditID'

/** Counts in `skipped` what is not an audit event. */
export async function* readAuditBatches(file: string, signal: AbortSignal, skipped = new SkippedRecords()): Batches {
  let count = 0
  const readBatches = (await isLineBased(file, signal)) ? batchesFromLines : batchesFromDocuments
  for await (const batch of readBatches(file, signal, skipped)) {
    count += batch.length
    yield batch
  }
  if (count === 0) throw badFile(skipped.after(`${file} contains no Kubernetes audit events.`))
}

async function isLineBased(file: string, signal: AbortSignal): Promise<boolean> {
  let sample = ''
  for await (const chunk of textChunks(file, signal)) {
    sample += chunk
    if (sample.length >= sampleLength) break
  }
  return !/^\s*[[{]/.test(sample) || sample.split('\n').some((line) => eventsOfLine(line).length > 0)
}

/** Skips and counts unreadable lines: truncated by log rotation, over a size limit, or other container output. */
async function* batchesFromLines(file: string, signal: AbortSignal, skipped: SkippedRecords): Batches {
  const skip = { longerThan: maxEventLength, onSkipped: () => skipped.add('line', unreadable) }
  for await (const lines of textLines(file, signal, { skip }))
    yield lines.flatMap((line) => eventsOfLine(line, skipped))
}

const unreadable = 'with incomplete or too large JSON. Log rotation can cut a line'

/** Ignores text around the braces, such as a container log's time prefix or the comma after a list item. */
function eventsOfLine(line: string, skipped?: SkippedRecords): readonly JsonObject[] {
  if (/^[[\],\s]*$/.test(line)) return []
  const start = line.indexOf('{')
  const value = start === -1 ? null : parsedOrNull(line.slice(start, line.lastIndexOf('}') + 1))
  if (value !== null) return [...eventsIn(value, () => skipped?.add('record', otherRecord))]
  if (line.includes(' AUDIT: id=')) skipped?.add('line', 'in the legacy format. Set --audit-log-format=json')
  else skipped?.add('line', /[{}]/.test(line) ? unreadable : 'without JSON')
  return []
}

/** Reads any number of concatenated JSON documents, because Amazon Data Firehose writes them back to back. */
async function* batchesFromDocuments(file: string, signal: AbortSignal, skipped: SkippedRecords): Batches {
  // Without these buffers, the parser concatenates single characters, which takes 30 bytes of memory per character.
  const parser = new JSONParser({ separator: '', stringBufferSize: 64 * 1024, numberBufferSize: 64 * 1024 })
  let events: JsonObject[] = []
  let [total, pendingLength, pendingValues, depth] = [0, 0, 0, 0]
  parser.onToken = ({ token }) => {
    if (token === TokenType.LEFT_BRACE || token === TokenType.LEFT_BRACKET) depth++
    if (token === TokenType.RIGHT_BRACE || token === TokenType.RIGHT_BRACKET) depth--
    if (depth > maxDepth) throw badFile(`${file} is nested more than ${maxDepth.toLocaleString('en-US')} levels deep.`)
  }
  parser.onValue = ({ value, parent, stack }) => {
    const level = stack.length
    const isItem = Array.isArray(parent) && (level === 1 || (level === 2 && eventLists.includes(String(stack[1]?.key))))
    if (++pendingValues > maxValues) {
      throw badFile(`${file} contains an event with more than ${maxValues.toLocaleString('en-US')} JSON values.`)
    }
    if (level > 0 && !isItem) return
    for (const event of eventsIn(value, () => skipped.add('record', otherRecord))) events.push(event)
    if (isItem) parent.length = 0
    pendingLength = 0
    pendingValues = 0
  }
  const invalid = (problem: string) =>
    total + events.length === 0
      ? badFile(skipped.after(`${file} contains no Kubernetes audit events before it ${problem}.`))
      : badFile(
          `${file} ${problem} after ${total + events.length} audit events. Export it again. Events are never stored twice.`,
        )
  for await (const chunk of textChunks(file, signal)) {
    pendingLength += chunk.length
    if (pendingLength > maxEventLength) throw badFile(`${file} contains an event larger than 64 MiB.`)
    try {
      parser.write(chunk)
    } catch (error) {
      if (error instanceof AppError) throw error
      // The parser's message is not used, because it quotes the input, which may contain a secret.
      throw invalid('stops being valid JSON')
    }
    yield events
    total += events.length
    events = []
  }
  try {
    parser.end()
  } catch {
    throw invalid('is cut off')
  }
}
