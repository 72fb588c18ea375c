/** Copies text to the clipboard, and resolves to whether that succeeded. Call it in the handler of a user action. */
export async function copyText(text: string): Promise<boolean> {
  if (navigator.clipboard !== undefined) {
    return navigator.clipboard.writeText(text).then(
      () => true,
      () => false,
    )
  }
  // Browsers offer the Clipboard API only over HTTPS and on localhost. The older command also works over plain HTTP.
  const supplyText = (event: ClipboardEvent) => {
    event.clipboardData?.setData('text/plain', text)
    event.preventDefault()
  }
  document.addEventListener('copy', supplyText)
  const isCopied = document.execCommand('copy')
  document.removeEventListener('copy', supplyText)
  return isCopied
}
