// Loaded lazily with import(). The bundler exposes only `default` of a lazily loaded CommonJS package, so this file
// provides the named exports.
export { buildConnector, Pool } from 'undici';
