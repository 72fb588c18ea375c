const maxListed = 10

export function unknownClusterText(name: string, known: readonly string[]): string {
  const listed = `${known.slice(0, maxListed).join(', ')}${known.length > maxListed ? ' and others' : ''}`
  return `No cluster is named ${name}.${known.length === 0 ? '' : ` The clusters are ${listed}.`}`
}
