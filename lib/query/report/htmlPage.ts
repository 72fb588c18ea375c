import { Html, html } from './html'

const style = new Html(`
body { font: 14px/1.5 system-ui, sans-serif; color: #16191d; background: #fff; max-width: 880px; margin: 32px auto; padding: 0 16px; overflow-wrap: break-word }
h1 { font-size: 22px; margin: 0 } h2 { font-size: 17px; margin: 32px 0 8px } h3 { font-size: 14px; margin: 16px 0 4px }
li { white-space: pre-wrap } p, ul { margin: 4px 0 } small, th, text { color: #5d6673; fill: #5d6673; font-size: 12px; font-weight: 400 }
table { border-collapse: collapse; width: 100%; margin: 8px 0 } th, td { text-align: left; vertical-align: top; padding: 4px 12px 4px 0; border-bottom: 1px solid #e1e5ea }
td:first-child { overflow-wrap: anywhere; min-width: 6em } figure { margin: 16px 0; break-inside: avoid } figcaption span { margin-left: 12px; font-size: 12px } figcaption i { display: inline-block; width: 10px; height: 3px; margin: 0 4px 3px 0 }
rect { fill: #fdf0d9 } line { stroke: #e1e5ea } path { fill: none; stroke-width: 1.5; stroke-linecap: round }
.facts th { width: 9em; padding-top: 6px } .facts td, a, code { overflow-wrap: anywhere } a { color: inherit } .alarm { border: 2px solid #b3261e; padding: 8px 12px; margin: 12px 0 }
@media (max-width: 480px) { table { font-size: 12px } th, td { padding-right: 6px } .facts th { width: 6em } }
@media print { body { margin: 0; max-width: none; font-size: 12px } tr { break-inside: avoid } h2, h3 { break-after: avoid } }
`)

/** A printable document that loads nothing and runs no script. */
export const htmlPage = (title: string, body: Html): string =>
  html`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>${title}</title>
<style>${style}</style>
<h1>${title}</h1>
${body}
</html>
`.text
