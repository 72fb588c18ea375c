const bidiControls = /\p{Bidi_Control}/gu

/**
 * Replaces each bidirectional control character with a visible escape such as `\u{202e}`. One such character in a name
 * would otherwise reorder the text that follows the name. Right-to-left letters are not affected.
 */
export function escapeBidi(text: string): string {
  return text.replace(bidiControls, (control) => `\\u{${control.charCodeAt(0).toString(16).padStart(4, '0')}}`)
}
