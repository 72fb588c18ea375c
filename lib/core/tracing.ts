/** Span attributes. Like span names, they must never contain a key, a value or a secret. */
export type SpanFacts = Readonly<Record<string, string | number | boolean>>

export interface OpenSpan {
  /** Adds attributes that are known only after the span has started. */
  add(facts: SpanFacts): void
}

export interface SpanOptions {
  readonly facts?: SpanFacts
  readonly kind?: 'server' | 'client'
  /** The headers of an incoming request, which may identify the parent span. */
  readonly headers?: Readonly<Record<string, string | string[] | undefined>>
}

export interface Tracer {
  during<T>(name: string, options: SpanOptions, work: (span: OpenSpan) => T): T
}

/** Next.js gives each route its own module instances, so the tracer is stored on the global object. */
const place = Symbol.for('etcdscope.tracer')
const shared = globalThis as { [place]?: Tracer | undefined }
const unseen: OpenSpan = { add: () => {} }

/** Runs `work` in a span that ends when it returns or its promise settles. Without a tracer, there is no span. */
export function traced<T>(name: string, options: SpanOptions, work: (span: OpenSpan) => T): T {
  const tracer = shared[place]
  return tracer === undefined ? work(unseen) : tracer.during(name, options, work)
}

export function setTracer(tracer: Tracer | undefined): void {
  shared[place] = tracer
}

export function isTracing(): boolean {
  return shared[place] !== undefined
}
