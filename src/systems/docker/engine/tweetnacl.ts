// Loaded lazily with import(). The bundler exposes only `default` of a lazily loaded CommonJS package, so this file
// provides the named export.
export { secretbox } from 'tweetnacl';
