/**
 * Calls `release` when the response body is fully sent, fails or is cancelled. An export keeps its concurrency slot
 * until then, because it reads the database during the entire download.
 */
export function releaseWhenSent(response: Response, request: Request, release: () => void): Response {
  // Release now if no body will be read. Next.js does not cancel an unread body, even if the client has disconnected.
  if (response.body === null || request.method === 'HEAD') release()
  if (response.body === null) return response
  request.signal.addEventListener('abort', release, { once: true })
  if (request.signal.aborted) release()
  const reader = response.body.getReader()
  const body = new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        try {
          const { done, value } = await reader.read()
          if (!done) return controller.enqueue(value)
          controller.close()
        } catch (error) {
          controller.error(error)
        }
        release()
      },
      async cancel(reason) {
        release()
        await reader.cancel(reason)
      },
    },
    { highWaterMark: 0 },
  )
  return new Response(body, response)
}
