// The build scripts and the server validate this variable and set it.
const basePath = process.env.ETCDSCOPE_BASE_PATH ?? ''

/** @type {import('next').NextConfig} */
const config = {
  basePath,
  env: { UI_BASE_PATH: basePath },
  // `npm run typecheck` runs the compiler, so the build does not repeat it.
  typescript: { ignoreBuildErrors: true },
  // The web UI has no images to resize.
  images: { unoptimized: true },
  experimental: {
    // Loading all routes at startup costs about two seconds of CPU. Each route loads on its first request.
    preloadEntriesOnStart: false,
    // Writing the cache slows a build down by about a third, and a clone's first build is often its only one.
    turbopackFileSystemCacheForBuild: process.env.UI_FIRST_BUILD !== 'true',
    // Source maps slow the build down, and the package does not include them.
    ...(process.env.NODE_ENV === 'production' && { turbopackSourceMaps: false, turbopackInputSourceMaps: false }),
  },
  poweredByHeader: false,
  reactStrictMode: true,
  devIndicators: false,
}

export default config
