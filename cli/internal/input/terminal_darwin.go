package input

const countInput = 0x4004667f // FIONREAD
