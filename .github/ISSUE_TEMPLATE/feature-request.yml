name: Feature request
description: Slipway can't do something that you need.
body:
  - type: textarea
    id: goal
    attributes:
      label: What are you trying to do?
      description: Describe the goal, and how you reach it today.
    validations:
      required: true
  - type: textarea
    id: proposal
    attributes:
      label: How could it work?
      description: Sketch the command or the spec field. If kops has this feature, name it.
