import { isCollection, isScalar, parseDocument, visit } from 'yaml'

/** The parser needs about a second for a megabyte, and the text comes from any client of the cluster. */
const maxLength = 256 * 1024

/**
 * Parses one YAML mapping or sequence, with strings as its scalars. Returns undefined for anything else, for a large text,
 * and if a part of the text would be lost, as under a repeated key.
 */
export function parseYamlContainer(text: string): unknown {
  if (text.length > maxLength) return undefined
  try {
    // The library's own check for repeated keys takes quadratic time.
    const document = parseDocument(text, { schema: 'failsafe', merge: true, uniqueKeys: false, prettyErrors: false })
    let isComplete = document.errors.length === 0 && isCollection(document.contents)
    visit(document, {
      Map(_, { items }) {
        // Text that was pasted from a web page can be indented with spaces that YAML takes for a part of the key.
        const names = items.flatMap(({ key }) => (isScalar(key) && !/^\s/.test(String(key.value)) ? [key.value] : []))
        isComplete &&= new Set(names).size === items.length
        return isComplete ? undefined : visit.BREAK
      },
    })
    return isComplete ? document.toJS() : undefined
  } catch {
    return undefined // The library throws plain errors for a wrong alias or merge, and overflows the stack for deep nesting.
  }
}
