import { escapeBidi } from '@/lib/core/text/escapeBidi'

/**
 * Escapes bidirectional control characters in all displayed text and tooltips, before the browser paints them. It works
 * on the document, so no component can forget it, and the data behind links, forms and downloads stays exact. Returns a
 * function that stops it.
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

/** Returns the nodes that it changed. */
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
  // These elements hold data, which must stay exact. A text area also confines the effect of a control character.
  if (escaped === text || holder.parentElement?.matches('textarea, script')) return false
  holder.nodeValue = escaped
  return true
}

/**
 * If a line was measured before it was escaped, Chromium keeps the reversed direction of the line's other text nodes.
 * Hiding the enclosing block for one layout discards that direction.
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
