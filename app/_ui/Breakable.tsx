import { Fragment } from 'react'

/** Allows line breaks within a name that has no spaces. `at` matches each such place, without consuming text. */
export function Breakable({ text, at }: { text: string; at: RegExp }) {
  return text.split(at).map((part, index) => (
    <Fragment key={index}>
      {index > 0 && <wbr />}
      {part}
    </Fragment>
  ))
}
