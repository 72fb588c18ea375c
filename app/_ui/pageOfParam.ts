export const PAGE_SIZE = 100

/** Converts the page number in a URL to the parameters of a request. An invalid one is the first page. */
export function pageOfParam(text: string | null): { readonly offset: number; readonly limit: number } {
  const page = /^[1-9]\d{0,3}$/.test(text ?? '') ? Number(text) : 1
  return { offset: (page - 1) * PAGE_SIZE, limit: PAGE_SIZE }
}
