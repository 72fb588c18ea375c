import { escapeBidi } from '@/lib/core/text/escapeBidi'

/**
 * Escapes bidirectional control characters in all displayed text and tooltips, before the browser paints them. The
 * escaping is applied to the document, so no component can omit it. The data behind links, forms and downloads stays
 * exact. Returns a function that stops the escaping.
 */
export function guardBidi(): () => void {
  const observer = new MutationObserver((records) => {
    const added = records.flatMap(({ addedNodes }) => [...addedNodes].flatMap(escapeTree))
    const changed = records.flatMap(({ type, target }) => (type !== 'childList' && escapeNode(target) ? target : []))
    layOutAgain([...added, ...changed])
  })
  const root = document.documentElement
  observer.observe(root, { subtree: true, childList: true, characterData: true, attributeFilter: ['title'] })
  layOutAgain(escapeTree(root))
  return () => observer.disconnect()
}

/** Escapes `root` and its descendants. Returns the nodes that changed. */
function escapeTree(root: Node): Node[] {
  const walker = document.createTreeWalker(root, NodeFilter.SHOW_ELEMENT | NodeFilter.SHOW_TEXT)
  const changed: Node[] = []
  for (let node: Node | null = root; node !== null; node = walker.nextNode()) if (escapeNode(node)) changed.push(node)
  return changed
}

function escapeNode(node: Node): boolean {
  const holder = node instanceof Element ? node.getAttributeNode('title') : node
  const text = holder?.nodeValue
  if (!holder || !text) return false
  const escaped = escapeBidi(text)
  // Skip <textarea> and <script>, because their text is data that must stay exact. A control character in a text area
  // cannot affect the text around that element.
  if (escaped === text || holder.parentElement?.matches('textarea, script')) return false
  holder.nodeValue = escaped
  return true
}

/**
 * Forces a fresh layout of the block around each escaped node, by hiding the block and showing it again. If Chromium
 * laid out a line while it still had a control character, the line's other text nodes would otherwise stay reversed.
 */
function layOutAgain(nodes: readonly Node[]): void {
  const displays = new Map<HTMLElement, string>()
  for (const node of nodes) {
    let block = node instanceof Text ? node.parentElement : null
    while (block !== null && /^(inline|contents)$/.test(getComputedStyle(block).display)) block = block.parentElement
    if (block !== null) displays.set(block, block.style.display)
  }
  if (displays.size === 0) return
  for (const block of displays.keys()) block.style.display = 'none'
  document.body.getBoundingClientRect()
  for (const [block, display] of displays) block.style.display = display
}
