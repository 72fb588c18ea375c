/** How a file says that it has opened credentials, or lacks sealed ones. The server and the browser both name files. */

export const credentialsNotice = 'WARNING: this file contains credentials in clear text. Do not commit or share it.'

export const fileNameOf = (stem: string, extension: string, hasCredentials: boolean): string =>
  `${stem}${hasCredentials ? '-with-credentials' : ''}.${extension}`

export const sealedReason = 'it has a sealed credential, which needs export --unseal and the admin role'
