export interface JsonStyle {
  /** The fields of an object to write, in order. */
  readonly namesOf: (object: Readonly<Record<string, unknown>>) => readonly string[]
  readonly scalar: (value: unknown) => string
}

/** Writes compact JSON without recursion. `JSON.stringify` overflows the stack on depths that `JSON.parse` accepts. */
export function writeJson(root: unknown, { namesOf, scalar }: JsonStyle): string {
  const parts: string[] = []
  const open: { readonly names: readonly string[] | null; readonly values: readonly unknown[]; next: number }[] = []
  const begin = (value: unknown) => {
    if (typeof value !== 'object' || value === null) parts.push(scalar(value))
    else if (Array.isArray(value)) {
      parts.push('[')
      open.push({ names: null, values: value, next: 0 })
    } else {
      const fields = value as Readonly<Record<string, unknown>>
      const names = namesOf(fields)
      parts.push('{')
      open.push({ names, values: names.map((name) => fields[name]), next: 0 })
    }
  }
  begin(root)
  for (let current = open.at(-1); current !== undefined; current = open.at(-1)) {
    const index = current.next++
    if (index === current.values.length) {
      parts.push(current.names === null ? ']' : '}')
      open.pop()
      continue
    }
    if (index > 0) parts.push(',')
    if (current.names !== null) parts.push(`${JSON.stringify(current.names[index])}:`)
    begin(current.values[index])
  }
  return parts.join('')
}
