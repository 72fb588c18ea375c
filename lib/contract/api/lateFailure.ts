/** How a client reads a response that can fail after its status was sent (ADR 0240). */

/** It precedes the problem document. The line is a comment in YAML and in a shell, and is not valid JSON. */
export const lateFailureMark = '# failed: '

/** Marks a response whose status was sent before its answer was known. */
export const pendingHeader = 'etcdscope-pending'

/** A body that ended before it was complete. */
export class InterruptedBody extends Error {
  /** `problem` is what the server gave as the reason, not validated. It is null if the server gave none. */
  constructor(
    readonly problem: unknown,
    cause: unknown,
  ) {
    super('The response ended before it was complete.', { cause })
    this.name = 'InterruptedBody'
  }
}

/** Yields the body, and throws InterruptedBody instead of yielding the line of a failure. */
export async function* completeBody({ body }: Response): AsyncGenerator<Uint8Array> {
  const reader = body?.getReader()
  const decoder = new TextDecoder()
  /** The first chunks wait until they show whether content or a failure follows. */
  let held: Uint8Array[] | null = []
  let start = ''
  try {
    for (;;) {
      const next = await reader?.read().catch((error: unknown) => {
        throw new InterruptedBody(null, error)
      })
      if (next === undefined || next.done) break
      if (held === null) {
        yield next.value
        continue
      }
      held.push(next.value)
      start = (start + decoder.decode(next.value, { stream: true })).trimStart()
      if (start.startsWith(lateFailureMark) && start.endsWith('\n'))
        throw new InterruptedBody(JSON.parse(start.slice(lateFailureMark.length)), null)
      if (lateFailureMark.startsWith(start.slice(0, lateFailureMark.length))) continue
      yield* held
      held = null
    }
    yield* held ?? []
  } finally {
    // This rejects if the body has already failed.
    await reader?.cancel().catch(() => {})
  }
}

export async function completeText(response: Response): Promise<string> {
  const decoder = new TextDecoder()
  let text = ''
  for await (const chunk of completeBody(response)) text += decoder.decode(chunk, { stream: true })
  return text + decoder.decode()
}
