// Loaded lazily with import(). The bundler exposes only `default` of a lazily loaded CommonJS package, so this file
// provides the named exports. esbuild.shared.mjs packages only these two.
export { buildConnector, Pool } from 'undici';
