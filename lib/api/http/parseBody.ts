import type { z } from 'zod'
import { issueText, plainIssues } from '../../contract/api/plainIssues'
import { AppError } from '../../core/errors'
import { decodeText } from '../../core/text/decodeText'

/** A rule, channel or policy is a few kilobytes. A much larger body is a mistake or an attack. */
const bodyBytesLimit = 1024 * 1024

/** Rule expressions have at most twelve levels. Unbounded nesting would overflow the stack during validation. */
const depthLimit = 64

/** Validates the JSON body. Rejects with a BAD_REQUEST that names the field, such as `thresholds.0.value`. */
export async function parseBody<B extends z.ZodType>(schema: B, request: Request): Promise<z.output<B>> {
  const parsed = schema.safeParse(jsonOf(await readBodyText(request)), plainIssues)
  if (parsed.success) return parsed.data
  const issue = parsed.error.issues[0]
  const path = issue?.path.map(String) ?? []
  // Report the unknown field itself instead of the object that contains it.
  if (issue?.code === 'unrecognized_keys') path.push(issue.keys[0] ?? '')
  const field = path.join('.') || 'body'
  throw badBody(`${field} is invalid: ${issueText(issue)}`, field)
}

/** Rejects with BAD_REQUEST if the body exceeds the limit or is not text. */
export async function readBodyText(request: Request, bytesLimit = bodyBytesLimit): Promise<string> {
  const chunks: Uint8Array[] = []
  let size = 0
  const reader = request.body?.getReader()
  for (let next = await reader?.read(); next?.value !== undefined; next = await reader?.read()) {
    size += next.value.byteLength
    if (size > bytesLimit) throw badBody(`The body is larger than ${bytesLimit} bytes.`)
    chunks.push(next.value)
  }
  const text = decodeText(Buffer.concat(chunks))
  if ('fault' in text) throw badBody(`The body ${text.fault}.`)
  return text.value
}

function jsonOf(text: string): unknown {
  if (text.trim() === '') throw badBody('The request body is missing. Send a JSON body.')
  if (depthOf(text) > depthLimit) throw badBody(`The body is nested more than ${depthLimit} levels deep.`)
  try {
    return JSON.parse(text)
  } catch {
    // Do not pass on the parser's error message. It quotes the body, which can contain a secret.
    throw badBody('The request body is not valid JSON.')
  }
}

/** Returns the nesting depth of JSON objects and arrays, ignoring brackets in strings. */
function depthOf(text: string): number {
  let [depth, deepest, quoted] = [0, 0, false]
  for (let at = 0; at < text.length; at++) {
    const char = text[at]
    if (quoted) {
      if (char === '\\') at++
      else if (char === '"') quoted = false
    } else if (char === '"') quoted = true
    else if (char === '{' || char === '[') deepest = Math.max(deepest, ++depth)
    else if (char === '}' || char === ']') depth--
  }
  return deepest
}

function badBody(message: string, field = 'body'): AppError {
  return new AppError('BAD_REQUEST', message, { subject: field.slice(0, 100) })
}
