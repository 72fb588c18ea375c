import { JSONParser, TokenType } from '@streamparser/json'
import { maxEventLength, maxValues, parsedOrNull } from '../audit/json'
import { eventLists, eventsIn } from '../audit/unwrap'
import { AppError } from '../core/errors'
import type { JsonObject } from '../core/json/jsonObject'
import { badFile } from './badFile'
import { textChunks, textLines } from './textLines'

/** Reads a saved audit log in bounded memory: one event per line, or JSON documents as the clouds export them. */

export interface AuditFileBatch {
  readonly events: readonly JsonObject[]
  /** The number of unreadable lines so far. */
  readonly leftOut: number
}

/** The format is detected from this many characters at the start of the file. */
const sampleLength = 4 * 1024 * 1024
/** Limits JSON nesting, because each level needs memory. This is twice what the API server accepts. */
const maxDepth = 20_000

export async function* readAuditBatches(file: string, signal: AbortSignal): AsyncGenerator<AuditFileBatch> {
  let count = 0
  const readBatches = (await hasEventLines(file, signal)) ? batchesFromLines : batchesFromDocuments
  for await (const batch of readBatches(file, signal)) {
    count += batch.events.length
    yield batch
  }
  if (count === 0) throw noEvents(file)
}

const noEvents = (file: string) => badFile(`${file} contains no Kubernetes audit events.`)

async function hasEventLines(file: string, signal: AbortSignal): Promise<boolean> {
  let sample = ''
  for await (const chunk of textChunks(file, signal)) {
    sample += chunk
    if (sample.length >= sampleLength) break
  }
  return sample.split('\n').some((line) => eventsOfLine(line).length > 0)
}

/** Skips and counts unreadable lines: truncated by log rotation, over a size limit, or other container output. */
async function* batchesFromLines(file: string, signal: AbortSignal): AsyncGenerator<AuditFileBatch> {
  let leftOut = 0
  const skip = { longerThan: maxEventLength, onSkipped: () => leftOut++ }
  for await (const lines of textLines(file, signal, { skip })) {
    const events = lines.flatMap((line) => {
      const found = eventsOfLine(line)
      if (found.length === 0 && !/^[[\],\s]*$/.test(line) && parsedOrNull(line) === null) leftOut++
      return found
    })
    yield { events, leftOut }
  }
  // A final empty batch updates the count, in case the last line was skipped.
  yield { events: [], leftOut }
}

/** Ignores text around the braces, such as a container log's time prefix or the comma after a list item. */
function eventsOfLine(line: string): readonly JsonObject[] {
  const start = line.indexOf('{')
  return start === -1 ? [] : [...eventsIn(parsedOrNull(line.slice(start, line.lastIndexOf('}') + 1)))]
}

/** Reads any number of concatenated JSON documents, because Amazon Data Firehose writes them back to back. */
async function* batchesFromDocuments(file: string, signal: AbortSignal): AsyncGenerator<AuditFileBatch> {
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
    for (const event of eventsIn(value)) events.push(event)
    if (isItem) parent.length = 0
    pendingLength = 0
    pendingValues = 0
  }
  const invalid = (problem: string) =>
    total + events.length === 0
      ? noEvents(file)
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
    yield { events, leftOut: 0 }
    total += events.length
    events = []
  }
  try {
    parser.end()
  } catch {
    throw invalid('is cut off')
  }
}
