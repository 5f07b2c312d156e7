export { hostedLabel } from '../../sheets/hosted';
