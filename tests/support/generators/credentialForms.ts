/** Every form in which a credential is recognized. Each gets its own secret, which contains `marker`. */

export const marker = 'Zq7k'

/** Texts as in a file or a command line, with `%` for the credential. All of the other text must stay readable. */
export const textForms = [
  'host=db password=% sslmode=require',
  'db.user=shop\ndb.password=%\ndb.port=5432',
  'db.password = %\n',
  'Server=db;Password=%;User Id=shop',
  'export API_KEY="%"\nexport MODE=fast',
  'PGPASSWORD=% psql shop',
  'database:\n  password: %\n  port: 5432\n',
  "smtp:\n  auth_password: '%' # rotated\n",
  'client_secret: |\n  %\nissuer: dex\n',
  'env:\n- name: DB_PASSWORD\n  value: %\n- name: MODE\n  value: fast\n',
  '{user: shop, token: %}',
  '[client]\npassword=%\n',
  'requirepass %\nport 6379\n',
  '<server><password>%</password></server>',
  'run --verbose --password % --port 80',
  'java -Dspring.datasource.password=% -jar shop.jar',
  'mysql -uroot -p% shop',
  'curl -H "Authorization: Bearer %" https://shop.example',
  'curl -H "X-Api-Key: %" https://shop.example',
  '{\n  "database": { "password": "%", "port": 5432 }\n}\n',
  '{"env":[{"value":"%","name":"DB_PASSWORD"}],"args":["--token","-v"]}',
  'Job "migrate" is invalid: []core.EnvVar{core.EnvVar{Name:"DB_PASSWORD", Value:"%", ValueFrom:nil}}',
  'patch failed: {"env":[{"name":"DB_PASSWORD","value":"%"}]}',
  '{"passwords":{"app":"%"}}',
  "define('DB_PASSWORD', '%');\ndefine('DB_HOST', 'db');",
  '<add key="ApiKey" value="%"/>',
  'proxy_set_header X-Api-Key "%";\nproxy_set_header Authorization $http_authorization;',
  '[OUTPUT]\n    HTTP_Passwd %\n    Port 9200\n',
  'machine git.example login shop password %\n',
  "CREATE USER shop WITH PASSWORD '%' LOGIN;",
  "CREATE USER shop IDENTIFIED BY '%';",
  // biome-ignore lint/suspicious/noTemplateCurlyInString: This is a shell variable.
  'DB_PASSWORD=${DB_PASSWORD:-%}\n',
  'api_keys:\n  - %\nport: 80\n',
  'AccountName=shop;AccountKey=%;EndpointSuffix=core.windows.net',
  'masterauth %\nport 6379\n',
  'stats auth admin:%\n',
  'curl -s -u admin:% https://shop.example',
  'redis-cli -h cache -a % ping',
  '{"auths":{"registry.example":{"auth":"%"}}}',
  'pagerduty_configs:\n- routing_key: %\n',
  'https://discord.com/api/webhooks/1234/%',
  'postgres://shop:%@db:5432/shop',
  'https://shop.example/hook?token=%&mode=fast',
  'shop:%@tcp(db:3306)/shop',
  'see https://hooks.slack.com/services/%',
  'x-honeycomb-team=%,x-honeycomb-dataset=shop',
  'echo "db:5432:*:shop:%" > ~/.pgpass\npsql shop',
  `echo '"shop" "%"' >> /etc/pgbouncer/userlist.txt`,
]

/** Files in which only its position marks a credential, by their names. */
export const fileForms = {
  '.pgpass': '# host:port:database:user:password\ndb:5432:shop:app:%\n',
  'pgpass.conf': '# any host\r\n*:*:*:app:%\r\n',
  'userlist.txt': '; the users of the shop\n"app" "%"\n',
  '.htpasswd': '# the admins\nada:%\n',
}

const tokenPrefixes = ['ghp_', 'github_pat_', 'glpat-', 'xoxb-', 'hvs.', 'sk-', 'sk_live_', 'eyJhbGciOiJIUzI1NiJ9.']
export const credentialNames = [
  'DB_PASSWORD',
  'PGPASSWORD',
  'DBPASS',
  'MYSQL_PWD',
  'SMTP_PASS',
  'apiKey',
  'AWS_SECRET_ACCESS_KEY',
  'SECRET_KEY_BASE',
  'GITHUB_TOKEN_2',
  'clientSecret',
  'NO_REPLY_PASSWORD',
  'HTTP_PROXY_PASS',
  'K3S_CLUSTER_TOKEN',
  'DB_PASSWORD_USER',
  'APP_KEY',
  'OPENAI_KEY',
  'TS_AUTHKEY',
  'REDISCLI_AUTH',
  'SESSION_SALT',
  'RABBITMQ_ERLANG_COOKIE',
]

/** `round` makes the secrets of one version differ from those of another. */
export function credentialForms(round: number) {
  const secrets: string[] = []
  const secret = (prefix = '') => {
    secrets.push(`${prefix}${marker}${round}x${String(secrets.length).padStart(3, '0')}Wv5mT`)
    return secrets.at(-1) as string
  }
  const entries = () => ({
    ...Object.fromEntries(textForms.map((form, at) => [`file${at}`, form.replace('%', secret())])),
    ...Object.fromEntries(Object.entries(fileForms).map(([name, form]) => [name, form.replace('%', secret())])),
    ...Object.fromEntries(tokenPrefixes.map((prefix, at) => [`value${at}`, secret(prefix)])),
    ...Object.fromEntries(credentialNames.map((name) => [name, secret()])),
  })
  const container = {
    name: 'web',
    image: 'nginx:1.27',
    args: [`--password=${secret()}`, '--api-token', secret(), '--level=info'],
    env: [
      ...Object.entries(entries()).map(([name, value]) => ({ name, value })),
      { name: 'PASSWORD_FILE', value: '/run/secrets/db' },
      { name: 'TOKEN_TTL', value: '3600' },
      { name: 'OTHER_PASSWORD', value: '$(DB_PASSWORD)' },
    ],
  }
  const plain = {
    '/app/db/password': secret(),
    '/app/tokens/ci': `${secret()}\n`,
    '/app/config': `{ "database": {"password": "${secret()}", "port": 5432} }`,
    ...Object.fromEntries(textForms.map((form, at) => [`/app/files/${at}`, form.replace('%', secret())])),
    ...Object.fromEntries(
      Object.entries(fileForms).map(([name, form]) => [`/app/files/${name}`, form.replace('%', secret())]),
    ),
  }
  return { container, data: entries(), plain, secrets }
}
