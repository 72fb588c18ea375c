/** Span attributes. Like span names, they must never contain a key, a value or a secret. */
export type SpanAttributes = Readonly<Record<string, string | number | boolean>>

export interface OpenSpan {
  /** Adds attributes that are known only after the span has started. */
  add(attributes: SpanAttributes): void
}

export interface SpanOptions {
  readonly attributes?: SpanAttributes
  readonly kind?: 'server' | 'client'
  /** The headers of an incoming request, which may identify the parent span. */
  readonly headers?: Readonly<Record<string, string | string[] | undefined>>
}

export interface Tracer {
  withSpan<T>(name: string, options: SpanOptions, work: (span: OpenSpan) => T): T
}

let tracer: Tracer | undefined
const noopSpan: OpenSpan = { add: () => {} }

/** Runs `work` in a span that ends when it returns or its promise settles. Without a tracer, there is no span. */
export function traced<T>(name: string, options: SpanOptions, work: (span: OpenSpan) => T): T {
  return tracer === undefined ? work(noopSpan) : tracer.withSpan(name, options, work)
}

export function setTracer(next: Tracer | undefined): void {
  tracer = next
}

export function isTracing(): boolean {
  return tracer !== undefined
}
