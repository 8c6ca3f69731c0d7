t9sc-6hpy-m828-62s4
