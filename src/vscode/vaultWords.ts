export * from '../sheets/vault';
