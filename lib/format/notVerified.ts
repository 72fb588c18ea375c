/** Says in one line what a verification could not check. */
export function notVerifiedText(uncheckedAuthors: number): string {
  const authors = `${uncheckedAuthors} ${uncheckedAuthors === 1 ? 'author' : 'authors'} whose name or request has expired or is missing; `
  return `${uncheckedAuthors === 0 ? '' : authors}deleted or swapped authors, the audit log against a saved head, marks such as routine work, the counts of charts, workload states, metrics, members, etcd's log, and its users and roles`
}
