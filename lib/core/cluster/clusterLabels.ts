/** Labels such as `environment=production`. They are set in the configuration and used to filter clusters. */
export type ClusterLabels = Readonly<Record<string, string>>

export const labelText = (name: string, value: string): string => `${name}=${value}`

/** Shows each label as its value, such as `production`. If the value contains no word, the name is added: `tier 1`. */
export const labelCaptions = (labels: ClusterLabels): readonly string[] =>
  Object.entries(labels).map(([name, value]) => (/[a-z]{2}/i.test(value) ? value : `${name} ${value}`))

/** Whether the labels match a list of `name=value` filters. Filters with the same name are alternatives. */
export function hasLabels(labels: ClusterLabels, wanted: readonly string[]): boolean {
  const byName = new Map<string, string[]>()
  for (const text of wanted) {
    const [name = '', value] = splitLabel(text)
    byName.set(name, [...(byName.get(name) ?? []), value])
  }
  return [...byName].every(([name, values]) => {
    const own = labels[name]
    return own !== undefined && (values.includes(own) || values.includes(''))
  })
}

/** Splits at the first `=`, because a value may contain more. An empty value matches any value. */
function splitLabel(text: string): readonly [string, string] {
  const at = text.indexOf('=')
  return at < 0 ? [text.trim(), ''] : [text.slice(0, at).trim(), text.slice(at + 1).trim()]
}
