// Released names that users do not need. They keep working, and the API reference omits them.
export {
  /** @deprecated Internal, with no replacement. */ riskOfAbsence,
  /** @deprecated Internal, with no replacement. */ riskOfDeparture,
  /** @deprecated Internal, with no replacement. */ type Risk,
} from "./admin/fault-tolerance.ts";
