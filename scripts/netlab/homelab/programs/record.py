import sys, wave
with wave.open(sys.argv[1], 'wb') as song:
    song.setparams((2, 2, 44100, 0, 'NONE', ''))
    song.writeframes(b'tune' * 44100)
