/** Vite bundles these into console.css. */
declare module "*.css";
