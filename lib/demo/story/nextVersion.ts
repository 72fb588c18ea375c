/** `…:2.14.0` becomes `…:2.14.1`. */
export function nextVersion(image: string): string {
  return image.replace(/(\d+)(-[a-z]+)?$/, (_, patch: string) => String(Number(patch) + 1))
}
