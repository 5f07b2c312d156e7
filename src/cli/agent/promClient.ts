// Loaded lazily with import(). A bundler exposes only `default` of a lazily imported CommonJS package, so this file
// re-exports the names.
export { Counter, Gauge, Registry } from 'prom-client';
