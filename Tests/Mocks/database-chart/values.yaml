version: one
broken: false
