import { openapiDocument } from '../../../lib/contract/api/openapi'

/** A request that is generated only from the OpenAPI document. Most parts are valid, and a few are malformed. */
export interface GeneratedRequest {
  /** The endpoint's name in the contract. */
  readonly operation: string
  /** The last path segment before any `{id}`, such as `silences`. */
  readonly collection: string
  readonly method: string
  readonly params: Readonly<Record<string, string>>
  readonly query: string
  readonly body: string | undefined
}

interface Schema {
  readonly $ref?: string
  readonly type?: string | readonly string[]
  readonly const?: unknown
  readonly enum?: readonly unknown[]
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
  readonly allOf?: readonly Schema[]
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
  readonly additionalProperties?: Schema | boolean
  readonly items?: Schema
  readonly default?: unknown
  readonly minimum?: number
  readonly maximum?: number
  readonly pattern?: string
  readonly minItems?: number
}

interface Operation {
  readonly operationId: string
  readonly parameters: readonly { name: string; in: 'path' | 'query'; required: boolean; schema: Schema }[]
  readonly requestBody?: { content: { 'application/json': { schema: Schema } } }
}

const document = openapiDocument('test') as {
  paths: Record<string, Record<string, Operation>>
  components: { schemas: Record<string, Schema> }
}

/** Malformed or hostile strings. */
const malformedTexts = [
  '',
  ' ',
  '\0',
  '\ud800',
  '\u202etxt.exe',
  '\r\nSet-Cookie: a=b',
  "' OR 1=1 --",
  '"}],"',
  '<script>alert(1)</script>',
  '../../../etc/passwd',
  '%00%ff%',
  '{{ .Value }}',
  '__proto__',
  'constructor',
  'NaN',
  '-1',
  '1e999',
  '9223372036854775808',
  '99999999999999999999999999999',
  '2026-02-30T25:61:00Z',
  '-99999999999d',
  '+275760-09-13T00:00:00.001Z',
  '(a+)+$',
  '[',
  'null',
  'é'.repeat(600),
  'x'.repeat(9_000),
]
const malformedValues: readonly unknown[] = [
  null,
  true,
  -1,
  0.5,
  1e300,
  2 ** 53,
  [],
  {},
  [[[[]]]],
  ['', null],
  ...malformedTexts,
]

const plainTexts = ['a', 'app', 'prod', 'shop', '1', '5', '100', 'now', '-1h', '-5m', '10m', 'all']

/** The share of malformed values. A request has several values, so about one request in ten is invalid. */
const malformedShare = 0.02

export interface RequestMaker {
  next(): GeneratedRequest
}

/**
 * Creates a generator of random requests. `known` lists existing values by parameter or field name, so that requests
 * get past validation. IDs are listed by collection, such as `silences.id`.
 */
export function createRequestMaker(
  random: () => number,
  known: Readonly<Record<string, readonly unknown[]>> = {},
): RequestMaker {
  const operations = Object.entries(document.paths).flatMap(([path, methods]) => {
    const collection = path.split('/{id}')[0]?.split('/').at(-1) ?? ''
    return Object.entries(methods).map(([method, operation]) => ({ collection, method, operation }))
  })
  const pick = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)] as T
  const chance = (share: number) => random() < share

  function makeValue(schema: Schema, name: string, depth: number): unknown {
    if (chance(malformedShare)) return pick(malformedValues)
    if (schema.const !== undefined) return schema.const
    // Two parameters can share a name, as the kind of a workload and that of a request do.
    const values = (known[name] ?? []).filter((value) => schema.enum?.includes(value) ?? true)
    if (values.length > 0 && chance(0.9)) return pick(values)
    if (schema.$ref !== undefined) {
      return makeValue(document.components.schemas[schema.$ref.split('/').at(-1) ?? ''] ?? {}, name, depth)
    }
    if (schema.enum !== undefined) return pick(schema.enum)
    const choices = schema.anyOf ?? schema.oneOf
    if (choices !== undefined) return makeValue(pick(choices), name, depth)
    if (schema.allOf !== undefined) {
      return Object.assign({}, ...schema.allOf.map((part) => makeValue(part, name, depth)))
    }
    if (schema.default !== undefined && chance(0.5)) return schema.default
    switch (typeof schema.type === 'string' ? schema.type : pick(schema.type ?? ['string'])) {
      case 'object':
        return makeObject(schema, depth)
      case 'array': {
        const length = (schema.minItems ?? 0) + Math.floor(random() * 3)
        return depth > 8 ? [] : Array.from({ length }, () => makeValue(schema.items ?? {}, name, depth + 1))
      }
      case 'integer':
      case 'number': {
        const [min, max] = [schema.minimum ?? 0, Math.min(schema.maximum ?? 1_000, 1e9)]
        return chance(0.2) ? pick([min, max]) : Math.floor(min + random() * (max - min))
      }
      case 'boolean':
        return chance(0.5)
      case 'null':
        return null
      default:
        return pick(plainTexts)
    }
  }

  function makeObject({ properties = {}, required = [], additionalProperties }: Schema, depth: number): object {
    const made: Record<string, unknown> = {}
    for (const [name, property] of Object.entries(properties)) {
      const isGiven = required.includes(name) ? !chance(0.02) : depth < 8 && chance(0.4)
      if (isGiven) made[name] = makeValue(property, name, depth + 1)
    }
    if (typeof additionalProperties === 'object' && chance(0.5)) {
      made[pick(plainTexts)] = makeValue(additionalProperties, '', depth + 1)
    }
    if (chance(0.02)) made[pick(malformedTexts)] = pick(malformedValues)
    return made
  }

  return {
    /** `optionalShare` is the chance of each optional parameter. A request with many of them is rarely valid. */
    next(optionalShare = 0.35) {
      const { collection, method, operation } = pick(operations)
      const params: Record<string, string> = {}
      const query = new URLSearchParams()
      for (const { name, in: location, required, schema } of operation.parameters) {
        if (location === 'path') params[name] = String(makeValue(schema, name === 'id' ? `${collection}.id` : name, 0))
        else if (required ? !chance(0.05) : chance(optionalShare))
          query.append(name, textOf(makeValue(schema, name, 0)))
      }
      if (chance(0.03)) query.append(pick([...query.keys(), ...malformedTexts]), pick(malformedTexts))
      const schema = operation.requestBody?.content['application/json'].schema
      const body = schema === undefined ? undefined : JSON.stringify(makeValue(schema, '', 0))
      return {
        operation: operation.operationId,
        collection,
        method: method.toUpperCase(),
        params,
        query: query.toString(),
        body: body !== undefined && chance(0.02) ? body.slice(0, Math.floor(random() * body.length)) : body,
      }
    },
  }
}

function textOf(value: unknown): string {
  return typeof value === 'object' ? JSON.stringify(value) : String(value)
}
