# Built with the tests, against the shared library as others would; tests/system/clients/test_library.py runs them.
executable('echo', 'echo.c', include_directories: include_directories('../include'), link_with: libherald)
