import { useEffect } from 'react'
import { escapeBidi } from '@/lib/core/text/escapeBidi'

/**
 * Escapes bidirectional control characters in all displayed text and tooltips, before the browser paints them. It works
 * on the document, so no component can forget it, and the data behind links, forms and downloads stays exact.
 */
export function useBidiGuard(): void {
  useEffect(() => {
    const observer = new MutationObserver((records) => {
      for (const { type, target, addedNodes } of records) {
        if (type === 'childList') addedNodes.forEach(escapeTree)
        else escapeNode(target)
      }
    })
    const options = { subtree: true, childList: true, characterData: true, attributeFilter: ['title'] }
    observer.observe(document.documentElement, options)
    escapeTree(document.documentElement)
    return () => observer.disconnect()
  }, [])
}

function escapeTree(root: Node): void {
  const walker = document.createTreeWalker(root, NodeFilter.SHOW_ELEMENT | NodeFilter.SHOW_TEXT)
  for (let node: Node | null = root; node !== null; node = walker.nextNode()) escapeNode(node)
}

function escapeNode(node: Node): void {
  const holder = node instanceof Element ? node.getAttributeNode('title') : node
  const text = holder?.nodeValue
  if (!holder || !text) return
  const escaped = escapeBidi(text)
  // These elements contain data. A text area also confines the effect of a control character to itself.
  if (escaped !== text && !holder.parentElement?.matches('textarea, script')) holder.nodeValue = escaped
}
