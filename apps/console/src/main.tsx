import { render } from "preact";
import { App, JobsApp } from "./app.tsx";
import "uplot/dist/uPlot.min.css";
import "./console.css";

const container = document.querySelector("#console");
if (container !== null) {
  render(container.hasAttribute("data-jobs") ? <JobsApp /> : <App />, container);
}
