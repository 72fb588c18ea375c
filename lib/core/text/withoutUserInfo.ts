/** Removes the user and password from every URL in the text. A password can contain `@`, so the last one counts. */
export const withoutUserInfo = (text: string): string => text.replace(/\/\/[^\s/"]*@/g, '//')
