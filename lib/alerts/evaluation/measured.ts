/** Evaluation results are labelled values, like Prometheus instant vectors. */

export type Labels = Readonly<Record<string, string>>

export interface Measured {
  /** The labels that identify the series. They do not include the metric name. */
  readonly labels: Labels
  /** NaN if the series exists but has no observation in the window. */
  readonly value: number
  /** Extra labels for templates, such as the newest term. They can change without changing the series' identity. */
  readonly details?: Labels
}

const texts = new WeakMap<Labels, string>()

/** Returns a canonical key for a label set, independent of the order of the labels. */
export function labelsKey(labels: Labels): string {
  const known = texts.get(labels)
  if (known !== undefined) return known
  const names = Object.keys(labels).sort()
  const text = JSON.stringify(names.map((name) => [name, labels[name]]))
  texts.set(labels, text)
  return text
}
