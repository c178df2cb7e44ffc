// Released names that users do not need. They keep working, and the API reference omits them.
export { riskOfAbsence, riskOfDeparture, type Risk } from "./admin/fault-tolerance.ts";
