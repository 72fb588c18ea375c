type Texts = Readonly<Record<string, string>>

/** Whether an alert reports a failing Kubernetes object. Its explanation can quote other objects and their changes. */
export const isAboutObject = ({
  labels,
  annotations,
}: {
  readonly labels: Texts
  readonly annotations: Texts
}): boolean => (labels.kind ?? labels.object_kind ?? annotations.problem) !== undefined
