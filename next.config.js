/** @type {import('next').NextConfig} */
const config = {
  // `npm run typecheck` runs the compiler, so the build does not repeat it.
  typescript: { ignoreBuildErrors: true },
  // The web UI has no images to resize.
  images: { unoptimized: true },
  poweredByHeader: false,
  reactStrictMode: true,
  devIndicators: false,
}

export default config
