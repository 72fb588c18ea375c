/** The size that a JSON text would have after it is parsed or printed. */
export interface JsonSize {
  readonly depth: number
  /** The estimated number of values. An empty object or array counts twice. */
  readonly values: number
  /** Printed lines: one for each value, and one for each line break in a string. */
  readonly lines: number
  /** The sum of the nesting levels of all lines. */
  readonly indentation: number
}

/** Measures JSON without parsing it, in linear time and constant memory. The text does not have to be valid. */
export function measureJson(text: string): JsonSize {
  let [level, depth, values, lineBreaks, indentation] = [0, 0, 1, 0, 0]
  let isInString = false
  for (let at = 0; at < text.length; at++) {
    const character = text[at]
    if (isInString) {
      if (character === '"') isInString = false
      else if (character === '\\' && text[++at] === 'n') {
        lineBreaks++
        indentation += level
      }
    } else if (character === '"') isInString = true
    else if (character === '}' || character === ']') level--
    else if (character === '{' || character === '[' || character === ',') {
      if (character !== ',') depth = Math.max(depth, ++level)
      values++
      indentation += level
    }
  }
  return { depth, values, lines: values + lineBreaks, indentation }
}
