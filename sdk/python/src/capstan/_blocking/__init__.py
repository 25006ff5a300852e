"""The blocking form: the documented interface, whose methods run the shared coroutines to completion."""
