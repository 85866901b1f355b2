<?php

return [
    // From the guide: config/services.php
];
